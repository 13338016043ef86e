const BLOCK = 512;
/** The fields of a header: https://www.gnu.org/software/tar/manual/html_node/Standard.html */
const SIZE = { at: 124, length: 12 };
const TIME = { at: 136, length: 12 };
const SUM = { at: 148, length: 8 };

/**
 * Sets the time of every file in a tar archive that is later than `latest` (seconds since 1970) to `latest`. All other
 * bytes are unchanged, so that a layer keeps extensions that a tar library would drop.
 *
 * @param archive changed in place
 */
export function clampTimes(archive: Buffer, latest: number): void {
  let at = 0;
  while (at + BLOCK <= archive.length) {
    const header = archive.subarray(at, at + BLOCK);
    // Two zero blocks mark the end of the archive.
    if (header[0] === 0) return;
    if (numberIn(header, TIME) > latest) {
      header.write(`${latest.toString(8).padStart(TIME.length - 1, '0')}\0`, TIME.at, 'latin1');
      header.write(`${sumOf(header).toString(8).padStart(6, '0')}\0 `, SUM.at, 'latin1');
    }
    at += BLOCK + Math.ceil(numberIn(header, SIZE) / BLOCK) * BLOCK;
  }
}

/**
 * Parses a numeric field: octal digits or, if the high bit is set, a big-endian value too large for octal.
 */
function numberIn(header: Buffer, { at, length }: { at: number; length: number }): number {
  const field = header.subarray(at, at + length);
  if (((field[0] ?? 0) & 0x80) !== 0) return field.readUIntBE(length - 6, 6);
  return Number.parseInt(field.toString('latin1'), 8) || 0;
}

/** The header checksum: the sum of its bytes, with the checksum field itself filled with spaces. */
function sumOf(header: Buffer): number {
  const bytes = Buffer.from(header);
  bytes.fill(' ', SUM.at, SUM.at + SUM.length);
  return bytes.reduce((sum, byte) => sum + byte, 0);
}
