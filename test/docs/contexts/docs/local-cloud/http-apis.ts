import type { LocalCloud } from 'serverless-outbox/local'

export declare const cloud: LocalCloud
