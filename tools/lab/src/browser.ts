import { findCommand } from '@rollcall/engine';
import { CHROMIUM, type Stage, until } from '@rollcall/testkit';
import { type Browser, chromium } from 'playwright-core';

/** The browser commands, in order of preference. */
const COMMANDS = ['chromium', 'google-chrome', 'google-chrome-stable'];
/** Runs the browser headless, as root, and without background network traffic. */
const FLAGS = [
  '--headless',
  '--no-sandbox',
  '--disable-gpu',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-first-run',
];
/** This timeout only detects a hung browser, so it allows for a slow start on a busy machine. */
export const LIMIT_MS = 180_000;

/**
 * Starts a browser with a temporary profile. It tries CHROME_BIN, then an installed browser, then Debian's
 * Chromium in a container.
 */
export async function openBrowser(stage: Stage, progress: (line: string) => void): Promise<Browser> {
  const executablePath = process.env['CHROME_BIN'] || (await firstFound());
  if (executablePath) return await chromium.launch({ executablePath, args: FLAGS, timeout: LIMIT_MS });
  progress('Starting Chromium in a container');
  const container = await stage.run({
    image: await stage.image('chromium', CHROMIUM),
    // The pages are published on 127.0.0.1.
    network: 'host',
    cmd: [
      'chromium',
      ...FLAGS,
      '--disable-dev-shm-usage',
      '--user-data-dir=/tmp/profile',
      '--remote-debugging-port=0',
    ],
  });
  const endpoint = await until(
    'Chromium to listen',
    async () => /^DevTools listening on (\S+)$/m.exec(await container.logs())?.[1],
  );
  return await chromium.connectOverCDP(endpoint, { timeout: LIMIT_MS });
}

async function firstFound(): Promise<string | undefined> {
  for (const command of COMMANDS) {
    const path = await findCommand(command);
    if (path !== undefined) return path;
  }
  return undefined;
}
