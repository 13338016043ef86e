/** Finds the settings that were meant for a laptop. No warning includes a value that may be a secret. */

import type { Service } from './services.ts';

const DEBUG_MODE =
  /^(((APP|DJANGO|FLASK)_)?DEBUG=(1|true|on|yes)|(APP|NODE|RAILS|RACK|FLASK)_ENV=(dev|development|local)|DJANGO_SETTINGS_MODULE=[\w.]+\.(dev|development|local))$/i;
const DEVELOPMENT_SERVER = /\b(runserver|artisan +serve|(next|vite|fastapi|run|yarn|pnpm) +dev)\b|--reload\b/;
const LOCAL_URL = /^[\w+]+:\/\/([^/@]*@)?(localhost|127\.0\.0\.1)(:\d+)?(\/[^\s,]*)?$/;

/** Services often share their variables, so each finding has one line. */
export function developmentWarnings(services: readonly Service[]): string[] {
  const findings = new Map<string, string[]>();
  for (const service of services)
    for (const finding of findingsIn(service))
      findings.set(finding, [...(findings.get(finding) ?? []), service.name]);
  return [...findings].map(([finding, names]) => `${names.join(', ')}: ${finding}`);
}

function findingsIn({ variables, commandLine, dockerfile, network_mode: mode }: Service): string[] {
  const entries = Object.entries(variables);
  const modes = entries.map((pair) => pair.join('=')).filter((each) => DEBUG_MODE.test(each));
  const urls = entries.flatMap(([name, value = '']) =>
    !mode && LOCAL_URL.test(value) && !/HEALTH|INTERNAL/.test(name) ? name : [],
  );
  const server = DEVELOPMENT_SERVER.exec(commandLine || dockerfile?.command || '')?.[0].replace(/ +/, ' ');
  return [
    ...modes.map((each) => `${each} is a development setting. Change it for production.`),
    ...(urls.length > 0
      ? [`replace localhost in ${urls.join(', ')} with the public host name, or the name of a service.`]
      : []),
    ...(server ? [`\`${server}\` starts a development server. Use a production command instead.`] : []),
  ];
}
