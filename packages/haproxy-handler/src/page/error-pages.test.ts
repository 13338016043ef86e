import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';

const SCRIPTS = new URL('../../../../images/haproxy/rootfs/opt/rollcall/haproxy/', import.meta.url);

/** Runs pages.lua without HAProxy. `backend` is a Lua expression. */
function pageFor(status: number, backend: string, custom: Record<string, string> = {}): string {
  const directory = mkdtempSync(join(tmpdir(), 'pages-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries(custom)) writeFileSync(join(directory, name), text);
  const script = `
    -- Luacheck's Lua is 5.1, and HAProxy's is 5.4.
    table.unpack = table.unpack or unpack
    local file = getmetatable(io.stdout).__index
    local read = file.read
    file.read = function(self, format) return read(self, '*' .. format) end
    core = { now = function() return { sec = 1 } end }
    package.loaded.config = { pages_directory = [[${directory}/]] }
    package.loaded.headers, package.loaded.settings = {}, {}
    io.write(dofile('pages.lua').html('${status}', ${backend}))`;
  return execFileSync('lua', ['-e', script], { cwd: SCRIPTS, encoding: 'utf8' });
}

// `npm run lint` installs Lua along with Luacheck.
describe.skipIf(spawnSync('lua', ['-v']).error)('the 503 page', () => {
  it('reports a temporary outage only if a route leads to a service', () => {
    expect(pageFor(503, "'shop'")).toContain('temporarily unavailable');
    expect(pageFor(503, 'nil')).toContain('No service is available at this address.');
  });

  it('is replaced by a custom one, with or without a route', () => {
    for (const backend of ["'shop'", 'nil'])
      expect(pageFor(503, backend, { '503.html': 'Later' })).toBe('Later');
  });
});
