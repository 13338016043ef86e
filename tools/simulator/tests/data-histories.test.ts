import { expect, it } from 'vitest';
import { explore, SCENARIOS } from '../src/data-scenarios.ts';

it.each(Object.entries(SCENARIOS))(
  'keeps the data whole wherever %s is interrupted',
  async (name, scenario) => {
    // These make almost the same calls as the scenarios with named volumes.
    const { histories, states } = await explore(scenario, name.includes('anonymous') ? 3 : 1);
    process.stdout.write(`${name}: ${histories} histories, ${states} distinct states\n`);
    expect(histories).toBeGreaterThan(100);
  },
);
