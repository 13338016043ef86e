import { expect, it } from 'vitest';
import { compileApp } from './compile.ts';

it.each([
  [{ environment: { BROKER_URI: 'http://app:5679/tasks' } }, ['5679']],
  [{ environment: { BROKER_HOST: 'app', BROKER_PORT: '5679', DB_PORT: '5432' } }, ['5679']],
  [{ command: ['run', '--broker=shop-server:5679'] }, ['5679']],
  [{ environment: { A: 'postgres://app:1234@db', B: 'http://my-app:81', C: 'http://app:80' } }, []],
])('a caller with %j declares the ports %j', (keys, ports) => {
  const services = {
    app: { image: 'a', container_name: 'shop-server', 'x-rollcall': {} },
    runner: { image: 'b', ...keys },
  };
  expect(compileApp({ name: 'shop', services }).app?.services[0]?.declaredPorts).toEqual(ports);
});
