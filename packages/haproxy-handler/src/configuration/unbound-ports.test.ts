import fc from 'fast-check';
import { expect, it } from 'vitest';
import { UnboundPorts } from './unbound-ports.ts';

const PORTS = [80, 443, 1936, 5432];

it('each branch of a condition can bind a port, and only the ports that none binds remain', () => {
  const branches = fc.array(fc.subarray(PORTS), { minLength: 1, maxLength: 3 });
  fc.assert(
    fc.property(branches, fc.constantFrom('', '  ', '\t'), (bound, indent) => {
      const ports = new UnboundPorts(PORTS);
      for (const [index, own] of bound.entries()) {
        ports.followConditions(indent + ['.if defined(A)', '.elif defined(B)', '.else'][index]);
        ports.followConditions('# .endif');
        expect(ports.take((port) => own.includes(port))).toEqual(own);
      }
      ports.followConditions(`${indent}.endif`);
      expect(ports.take(() => true)).toEqual(PORTS.filter((port) => !bound.flat().includes(port)));
    }),
  );
});
