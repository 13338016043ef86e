import fc from 'fast-check';
import { expect, it } from 'vitest';
import { internalPortName, isInternalPort, isTlsPort, portName, portOf } from './backends-and-ports.ts';

it('the name of a port yields its number and kind, and the name of a backend yields no number', () => {
  fc.assert(
    fc.property(fc.integer({ min: 1, max: 65_535 }), (port) => {
      const names = [portName(port), portName(port, 'tls'), portName(port, 'sni'), internalPortName(port)];
      expect(names.map(portOf)).toEqual([port, port, port, port]);
      expect(names.map(isTlsPort)).toEqual([false, true, true, false]);
      expect(names.map(isInternalPort)).toEqual([false, false, false, true]);
      for (const backend of [`${port}`, `tcp:${port}`]) expect(portOf(backend)).toBeUndefined();
    }),
  );
});
