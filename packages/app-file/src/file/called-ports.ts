/** Finds the ports at which services call each other. Under Compose, those need not be declared. */

import type { AppService } from './app.ts';

/** The ports in addresses such as `api:5000`, and in pairs of lines such as API_HOST=api and API_PORT=5000. */
export function portsIn(text: string, hosts: readonly string[]): string[] {
  const host = `(?:${hosts.map((each) => each.replace(/\W/g, '\\$&')).join('|')})`;
  const addresses = text.matchAll(new RegExp(`(?<![\\w.-])${host}:(\\d{2,5})(?![\\w@.:])`, 'g'));
  const pairs = [...text.matchAll(new RegExp(`^(\\w+)_HOST=${host}$`, 'gm'))].map(([, prefix]) =>
    new RegExp(`^${prefix}_PORT=(\\d{2,5})$`, 'm').exec(text),
  );
  return [...new Set([...addresses, ...pairs].flatMap((match) => match?.[1] ?? []))];
}

/** Declares the ports that the app's variables and commands name, except for 80, which leads to the main port. */
export function withCalledPorts(services: readonly AppService[]): AppService[] {
  const lines = services.flatMap(({ spec: { env, entrypoint, command } }) => [
    ...Object.entries(env).map((pair) => pair.join('=')),
    [entrypoint, command].flat().join(' '),
  ]);
  const text = lines.join('\n');
  return services.map((each) => {
    const { service, spec, declaredPorts } = each;
    if (!declaredPorts) return each;
    const aliases = [spec.extras, ...(spec.extras?.networks ?? [])].flatMap((place) => place?.aliases ?? []);
    const called = portsIn(text, [service, ...aliases]).filter((port) => port !== '80');
    return { ...each, declaredPorts: [...declaredPorts, ...called] };
  });
}
