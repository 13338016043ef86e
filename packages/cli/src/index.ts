export { CliError, type CliErrorCode, EXIT } from '@rollcall/deploy';
export { connect } from '@rollcall/drivers';
export type { CustomEngine as Engine } from '@rollcall/drivers/internal';
export { rollcall } from './cli.ts';
export type { CustomHost as Host } from './host.ts';
export type { Output } from './output/stream.ts';
