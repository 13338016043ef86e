import { expect, onTestFinished, test } from 'vitest';
import { HTTPD, openSmallApp } from './small-app.ts';

test("an image without a CMD runs its service's command, and is rejected without one", async () => {
  const app = await openSmallApp('nocmd');
  onTestFinished(() => app.close());
  const image = await app.stage.image(`${app.name}-bare`, HTTPD.replace(/^CMD .*/m, ''));
  const deploy = async (keys: object) => {
    await app.write({ services: { web: { image, 'x-rollcall': { route: '/' }, ...keys } } });
    return await app.rollcall('deploy --watch 0 --ready-limit 200');
  };
  expect(await deploy({})).toMatch(/has no command.*exit 1\n$/s);
  expect(await deploy({ command: 'httpd -f -p 8000' })).toMatch(/exit 0\n$/);
  expect(await app.get('/')).toBe('home');
});
