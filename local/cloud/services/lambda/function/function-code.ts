import { existsSync } from 'node:fs'
import { cp, mkdtemp, readFile, realpath, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NotEmulated } from '../../../core/errors.js'
import type { JsonRecord } from '../../../core/json.js'
import { unpack } from '../../../core/unpack.js'
import type {
  AssetPath,
  LocalEnvironment,
  ResourceProvider,
  ResourceToProvision,
} from '../../resource-provider.js'
import { optionalList, optionalRecord, optionalText, requiredText } from '../properties.js'

/** Where a function's files are on this machine. */
export interface CodeFolders {
  /** Lambda's `/var/task`. */
  readonly taskRoot: string
  /**
   * Lambda's `/opt`, with the function's layers. Absent for a function that has no layers and runs from its asset's
   * folder, because it needs help only to find the AWS SDK.
   */
  readonly optRoot?: string
}

interface Layer {
  readonly content: JsonRecord
  /** A folder or a zip file. */
  readonly asset: string
}

/** Finds the code of functions and layers. What is not a folder of the assembly goes into a temporary folder. */
export class FunctionCode {
  readonly #local: Pick<LocalEnvironment, 'region' | 'accountId' | 'spies'>
  /** By the version's ARN. */
  readonly #layers = new Map<string, Layer>()
  /** The last version of each layer, by name. */
  readonly #versions = new Map<string, number>()
  /** By their content, so that functions share them. */
  readonly #folders = new Map<string, string>()
  #root: Promise<string> | undefined

  constructor(local: Pick<LocalEnvironment, 'region' | 'accountId' | 'spies'>) {
    this.#local = local
  }

  /** Every change publishes a new version. `Ref` is its ARN. */
  readonly layerProvider: ResourceProvider = {
    type: 'AWS::Lambda::LayerVersion',
    provision: async ({ logicalId, properties, assetPath }) => {
      const content = optionalRecord(properties, 'Content')
      const asset = await assetOf(content, assetPath)
      const name = optionalText(properties, 'LayerName') ?? logicalId
      const version = (this.#versions.get(name) ?? 0) + 1
      this.#versions.set(name, version)
      const arn = `arn:aws:lambda:${this.#local.region}:${this.#local.accountId}:layer:${name}:${version}`
      // It is never removed, because a function keeps a deleted layer.
      this.#layers.set(arn, { content, asset })
      return { ref: arn, attributes: { LayerVersionArn: arn } }
    },
  }

  /** @throws NotEmulated for an image, another runtime than Node.js, and code that is not in the assembly */
  async foldersOf(resource: ResourceToProvision): Promise<CodeFolders> {
    const { properties, assetPath } = resource
    const code = optionalRecord(properties, 'Code')
    if (code['ImageUri'] !== undefined) throw new NotEmulated('it is a container image')
    const runtime = requiredText(properties, 'Runtime')
    if (!runtime.startsWith('nodejs'))
      throw new NotEmulated(`its runtime is ${runtime}, and only Node.js runs here`)

    const inline = optionalText(code, 'ZipFile')
    if (inline !== undefined) {
      const write = (folder: string): Promise<void> => writeFile(join(folder, 'index.js'), inline)
      return {
        taskRoot: await this.#folder(`inline ${inline}`, write),
        optRoot: await this.#optRoot(resource),
      }
    }
    const asset = await assetOf(code, assetPath)
    if (await isZip(asset)) {
      const taskRoot = await this.#folder(`zip ${asset}`, (folder) => extract(asset, folder))
      return { taskRoot, optRoot: await this.#optRoot(resource) }
    }
    if (optionalList(properties, 'Layers').length === 0) return { taskRoot: asset }
    return { taskRoot: asset, optRoot: await this.#optRoot(resource) }
  }

  async stop(): Promise<void> {
    if (this.#root !== undefined) await rm(await this.#root, { recursive: true, force: true, maxRetries: 3 })
  }

  /** Merges the layers in order, as Lambda does, so a later layer's file replaces an earlier one's. */
  #optRoot({ logicalId, properties, assetPath }: ResourceToProvision): Promise<string> {
    const arns = optionalList(properties, 'Layers').map(String)
    for (const arn of arns.filter((each) => !this.#layers.has(each)))
      this.#local.spies.warn(`Skipped layer ${arn} of function ${logicalId}: its code is not in the app.`)
    const layers = arns.flatMap((arn) => this.#layers.get(arn) ?? [])
    return this.#folder(`layers ${arns.filter((arn) => this.#layers.has(arn)).join(' ')}`, async (folder) => {
      // Watch mode deletes old assemblies. The current one has the same asset.
      for (const { content, asset } of layers)
        await extract(existsSync(asset) ? asset : await assetOf(content, assetPath), folder)
    })
  }

  async #folder(key: string, fill: (folder: string) => Promise<void>): Promise<string> {
    const known = this.#folders.get(key)
    if (known !== undefined) return known
    this.#root ??= createRoot()
    const folder = await mkdtemp(join(await this.#root, 'code-'))
    await fill(folder)
    this.#folders.set(key, folder)
    return folder
  }
}

async function createRoot(): Promise<string> {
  const root = await realpath(await mkdtemp(join(tmpdir(), 'local-cloud-functions-')))
  // Otherwise Node would apply the `type` of a package.json further up.
  await writeFile(join(root, 'package.json'), '{}')
  return root
}

/** The file asset that a template names by bucket and key. @throws NotEmulated if the assembly does not have it */
async function assetOf(location: JsonRecord, assetPath: AssetPath | undefined): Promise<string> {
  const key = requiredText(location, 'S3Key')
  const asset = await assetPath?.(key, optionalText(location, 'S3Bucket'))
  if (asset === undefined) throw new NotEmulated(`its code (${key}) is in a bucket, not in the app`)
  return asset
}

async function isZip(asset: string): Promise<boolean> {
  return existsSync(asset) && (await stat(asset)).isFile()
}

async function extract(asset: string, folder: string): Promise<void> {
  if (await isZip(asset)) await unpack(await readFile(asset), folder)
  // The filter leaves out links that lead nowhere.
  else await cp(asset, folder, { recursive: true, dereference: true, filter: (path) => existsSync(path) })
}
