export { CliError, type CliErrorCode, type Engine, EXIT } from '@rollcall/deploy';
export { connect } from '@rollcall/drivers';
export { rollcall } from './cli.ts';
export type { Host } from './host.ts';
export type { Output } from './output/stream.ts';
