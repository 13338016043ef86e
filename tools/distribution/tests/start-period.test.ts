import { expect, onTestFinished, test } from 'vitest';
import { HTTPD, openSmallApp } from './small-app.ts';

test("a deploy waits for the start period of an image's health check, unless the file has a timeout", async () => {
  const app = await openSmallApp('period');
  onTestFinished(() => app.close());
  const image = await app.stage.image(
    `${app.name}-slow`,
    `${HTTPD}
HEALTHCHECK --start-period=180s --interval=2s CMD wget -q -O /dev/null http://127.0.0.1:8000/
CMD sleep 70; exec httpd -f -p 8000`,
  );
  await app.write({ services: { web: { image, 'x-rollcall': { route: '/' } } } });
  expect(await app.rollcall('deploy')).toMatch(/exit 0\n$/);
  await app.write({ services: { web: { image, 'x-rollcall': { route: '/', 'ready-timeout': '3s' } } } });
  expect(await app.rollcall('deploy')).toMatch(
    /did not become ready within 3 s.*The app runs release 1\.\nexit 1\n$/s,
  );
});
