import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import Module from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { findRuntimeSdk } from '../../../../cloud/services/lambda/function/runtime-sdk.js'

it.each([
  [true, 'import { STSClient } from "@aws-sdk/client-sts"'],
  [true, 'await import(name)'],
  [false, 'require("@aws-sdk/client-sts")'],
  [false, 'import { SQSClient } from "@aws-sdk/client-sqs"'],
  [false, 'import "@aws-sdk/client-unknown"'],
  [false, 'await import("node:fs")'],
])(
  'before Node 22.15, `hooksImport` is %s for a function with its own SQS client and `%s`',
  (expected, code) => {
    const registerHooks = Object.getOwnPropertyDescriptor(Module, 'registerHooks')
    Reflect.deleteProperty(Module, 'registerHooks')
    const taskRoot = mkdtempSync(join(tmpdir(), 'function-'))
    onTestFinished(() => {
      if (registerHooks !== undefined) Object.defineProperty(Module, 'registerHooks', registerHooks)
      rmSync(taskRoot, { recursive: true })
    })
    mkdirSync(join(taskRoot, 'node_modules/@aws-sdk/client-sqs'), { recursive: true })
    writeFileSync(join(taskRoot, 'index.js'), code)
    expect(findRuntimeSdk(taskRoot).hooksImport).toBe(expected)
  },
)
