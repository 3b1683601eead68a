export declare const TableName: string
export declare const oldName: string
export declare const newName: string

export { consumer, onCallRole } from './security.js'
