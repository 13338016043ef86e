import { expect, it } from 'vitest';
import type { Spec } from './container.ts';
import { runsImageServer, watchedCommand } from './finishing.ts';

const image = {
  Entrypoint: ['entry.sh'],
  Cmd: ['postgres'],
  ExposedPorts: { '5432/tcp': {} },
  Volumes: { '/data': {} },
};
const history = ['CMD ["postgres"]', 'EXPOSE map[5432/tcp:{}]', 'ENTRYPOINT ["entry.sh"]', 'CMD ["bash"]'];
const spec = (keys: Partial<Spec>): Spec => ({ image: 'db', env: {}, ...keys });

it.each<[Partial<Spec>, string[], boolean]>([
  [{}, [], true],
  [{}, ['COPY init.sql /init/ # buildkit'], true],
  [{ command: ['-c', 'fsync=on'] }, [], true],
  [{ command: ['postgres', '-c', 'fsync=on'] }, [], true],
  [{ command: ['psql', '-f', 'seed.sql'] }, [], false],
  [{ entrypoint: 'sh', command: ['-c', 'psql'] }, [], false],
  [{}, ['/bin/sh -c #(nop)  CMD ["psql"]'], false],
  [{}, ['ENTRYPOINT ["/seed.sh"]'], false],
])("%j after the instructions %j runs the image's server: %s", (keys, added, expected) => {
  expect(runsImageServer(spec(keys), image, [...added, ...history])).toBe(expected);
});

it.each<[Partial<Spec>, string[] | undefined]>([
  [{}, ['TERM', 'entry.sh', 'postgres']],
  [{ command: ['psql'], extras: { stopSignal: 'SIGINT' } }, ['INT', 'entry.sh', 'psql']],
  [{ entrypoint: 'seed' }, ['TERM', 'seed']],
  [{ entrypoint: '', command: ['seed'] }, ['TERM', 'seed']],
  [{ entrypoint: '/init' }, undefined],
  [{ env: { 'discovery.type': 'single-node' } }, undefined],
  [{ capabilities: { ALL: 'drop', SETUID: 'add' } }, undefined],
  [{ extras: { stopSignal: 'SIGRTMIN+3' } }, undefined],
])('the parent process of %j gets %j', (keys, words) => {
  expect(watchedCommand(spec(keys), image)?.slice(3)).toEqual(words);
});
