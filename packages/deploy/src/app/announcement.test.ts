import { expect, it } from 'vitest';
import { CliError } from '../model/errors.ts';
import { eventOf } from './announcement.ts';

it('describes a failed backup without quoting the error', () => {
  const error = new CliError('BACKUP_FAILED', 'a log line');
  expect(eventOf({ kind: 'deploy', action: 'deploy' }, error, undefined).text).toBe(
    'The deploy failed: a backup could not be saved or read.',
  );
});
