/** Node's module `crypto`, loaded when it is needed: it takes a megabyte, and most nodes do without it until they stop. */
export const crypto = () => process.getBuiltinModule('node:crypto');
