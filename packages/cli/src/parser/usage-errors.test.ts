import { EXIT } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { rollcall } from '../cli.ts';
import { recordingHost } from '../commands/test-host.ts';

it.each([
  ['scale web 3', 'scale NODES --service web`'],
  ['scale web=3 -c blue', 'scale 3 --service web --cluster blue`'],
  ['scale 3 web', 'did you mean --service web?'],
  ['scale --nodes 3', 'write `scale NODES`'],
  ['rollback web', 'A rollback applies to all services.'],
  ['restart --service web', 'write `restart TARGET`'],
  ['maintenance --service web', 'write `maintenance SERVICE`'],
  ['deploy --image my-app:1', 'write `deploy IMAGE`'],
  ['deploy --service web', 'omit --service'],
  ['up my-app:1', 'did you mean --image my-app:1?'],
  ['up 8080:80', 'did you mean --http 8080?'],
  ['up /api', 'did you mean --route /api?'],
  ['up data:/data', 'did you mean --volume data:/data?'],
  ['up URL=http://db', 'did you mean --env URL=http://db?'],
  ['ps staging.yaml', 'did you mean --file staging.yaml?'],
  ['logs -f staging.yaml', 'did you mean --file staging.yaml?'],
  ['logs web -f env/staging.yml', 'did you mean --file env/staging.yml?'],
  ['add shop 8080', 'did you mean --port 8080?'],
  ['recover', 'Restore data from a backup'],
  ['exec web sh', 'after --'],
])('`%s` is rejected with a correction', async (line, correction) => {
  const host = recordingHost();
  expect(await rollcall(line.split(' '), host)).toBe(EXIT.usage);
  expect(host.text()).toContain(correction);
});

it.each([
  ['up -e TITLE=my shop', true],
  ['up --env=TITLE=my shop', true],
  ['ps web', false],
  ['ps --json web', false],
  ['ps -c blue web', false],
])('`%s` gets advice about quotes: %s', async (line, isAdvised) => {
  const host = recordingHost();
  expect(await rollcall(line.split(' '), host)).toBe(EXIT.usage);
  expect(host.text().includes('Put quotes')).toBe(isAdvised);
});
