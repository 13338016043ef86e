/** Loads `node:crypto` lazily. It costs 1 MB, and most nodes do not need it until they stop. */
export const crypto = () => process.getBuiltinModule('node:crypto');
