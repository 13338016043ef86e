import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { withExistingRoles, withForcedDrop } from './postgres-script.ts';

const ROLES = `DROP ROLE IF EXISTS "Zoë";\nCREATE ROLE "Zoë";\nALTER ROLE "Zoë" WITH PASSWORD 'old';\nCREATE ROLE reader;\n`;
const adapt = (...chunks: Buffer[]) => withExistingRoles(Readable.from(chunks), ['"Zoë"', 'read']);

it('changes only the roles, wherever the chunks end', async () => {
  await fc.assert(
    fc.asyncProperty(fc.uint8Array(), fc.nat(250), async (bytes, at) => {
      const databases = Buffer.concat([Buffer.from(`\\connect shop\n${ROLES}`), bytes]);
      const dump = Buffer.concat([Buffer.from(ROLES), databases]);
      expect(await buffer(adapt(dump.subarray(0, at), dump.subarray(at)))).toEqual(
        Buffer.concat([Buffer.from('\n\n\nCREATE ROLE reader;\n'), databases]),
      );
    }),
  );
});

it('omits a grantor only if the dump is from before version 16', async () => {
  const rest = 'GRANT a TO b WITH INHERIT TRUE GRANTED BY c;\n\\connect shop';
  expect(await text(adapt(Buffer.from(`GRANT a TO b GRANTED BY c;\n${rest}`)))).toBe(
    `GRANT a TO b;\n${rest}`,
  );
});

it('rejects a dump without databases', async () => {
  await expect(text(adapt(Buffer.from(ROLES)))).rejects.toThrow('no database');
});

it('forces the drop of the database postgres, but leaves a similar row, wherever the chunks end', async () => {
  const script = (options: string) =>
    `\nSET row_security = off;\n\nDROP DATABASE postgres${options};\nrow\nDROP DATABASE postgres;\n`;
  for (let size = 1; size <= script('').length; size++) {
    const chunks = script('').match(new RegExp(`.{1,${size}}`, 'gs')) ?? [];
    expect(await text(withForcedDrop(Readable.from(chunks).map((each) => Buffer.from(each))))).toBe(
      script(' (FORCE)'),
    );
  }
});
