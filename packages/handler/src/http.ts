/**
 * Node's `http` module. An `import` would cost 6 MB, because it evaluates every export and one of them loads
 * Node's `fetch` client.
 */
export const http = process.getBuiltinModule('node:http');
