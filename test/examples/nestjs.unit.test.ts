import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

// Nest is installed only in the package trial, so these tests read the text.

it("the NestJS server keeps an idle connection open for longer than the load balancer's 60 seconds", () => {
  const main = readFileSync('examples/nestjs/src/main.ts', 'utf8')
  expect(main).toMatch(/^app\.getHttpServer\(\)\.keepAliveTimeout = 65_000$.*app\.listen\(/ms)
})

it('the NestJS recipe says how to let the task pull an image from ECR', () => {
  expect(readFileSync('examples/nestjs/README.md', 'utf8')).toContain('`ContainerImage.fromEcrRepository`')
})
