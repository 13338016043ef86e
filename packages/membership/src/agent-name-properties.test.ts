import fc from 'fast-check';
import { expect, it } from 'vitest';
import { agentName, nodeNameOf } from './agent-name.ts';

it('a node name is recovered from its agent name, with or without tags', () => {
  const node = fc.stringMatching(/^[a-z0-9][a-z0-9.-]{0,61}[g-z]$/, { size: 'max' });
  fc.assert(
    fc.property(node, fc.stringMatching(/^[0-9a-f]{12}$/), (name, boot) => {
      const Name = agentName(name, boot);
      expect(Name.length).toBeLessThanOrEqual(63);
      expect(nodeNameOf({ Name, Tags: { boot } })).toBe(name);
      expect(nodeNameOf({ Name, Tags: {} })).toBe(name);
    }),
  );
});
