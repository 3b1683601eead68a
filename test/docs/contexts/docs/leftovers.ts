export declare const TableName: string
export declare const oldName: string
export declare const newName: string
