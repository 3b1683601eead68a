import { defineConfig } from '@rspress/core'
import { navigation, sidebars } from './books.ts'
import { llmsTxt } from './llms-txt.ts'
import { ROOT, repositoryPages } from './pages.ts'

const outDir = `${ROOT}site/dist`

export default defineConfig({
  title: 'serverless-outbox',
  description: 'A transactional outbox for serverless AWS',
  root: ROOT,
  outDir,
  globalStyles: `${ROOT}site/style.css`,
  // The root is the whole repository, so the plugin chooses the files.
  route: { extensions: ['.md'], exclude: ['**'], cleanUrls: false },
  plugins: [repositoryPages, llmsTxt(outDir)],
  // On a narrow screen, code wraps instead of being cut off. Each block has a button that switches that off.
  markdown: { link: { checkDeadLinks: true, checkAnchors: true }, defaultWrapCode: true },
  themeConfig: { nav: navigation(), sidebar: sidebars() },
  // The generator's own llms.txt would render every page a second time, although the sources are Markdown already.
  llms: false,
  sitemap: false,
  builderConfig: {
    performance: { printFileSize: false, buildCache: false },
    // As on GitHub, the path of a picture does not have to start with "./".
    tools: { rspack: { resolve: { preferRelative: true } } },
  },
})
