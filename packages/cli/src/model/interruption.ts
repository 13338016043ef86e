/**
 * Reports what an interrupted command has left behind. Like the signal's own reason, it is not a `CliError`, which
 * would make the callers roll back.
 */
export class Interruption extends Error {
  override readonly name = 'Interruption';
}
