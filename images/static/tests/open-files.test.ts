import { AMPLE_TIME, Cluster, until } from '@rollcall/testkit';
import { expect, it, onTestFinished } from 'vitest';

const LIMITS = `grep -h 'open files' $(grep -lx lighttpd /proc/*/comm | sed s/comm/limits/) < /dev/null`;

it("lighttpd raises Docker 29's soft limit of open files", async () => {
  const cluster = await Cluster.open('open-files', AMPLE_TIME);
  onTestFinished(() => cluster.close());
  const ulimits = { nofile: { soft: 1_024, hard: 16_384 } };
  const { container } = await cluster.web('n1', { image: 'rollcall/static', ulimits });
  const { stdout } = await until('a new limit', () => container.exec(['sh', '-c', LIMITS]), {
    accept: (result) => /files +(?!1024 )\d/.test(result.stdout),
  });
  expect(stdout).toMatch(/files +4096 /);
});
