import { type LogLine, NEWLINE } from './lines.ts';

/** The local0 facility, which is reserved for local use. */
const FACILITY = 16;

/** Maps common log level names and pino's numeric levels to RFC 5424 severities. */
const SEVERITIES: ReadonlyMap<string, number> = new Map(
  [
    [0, 'emerg', 'emergency', 'panic'],
    [1, 'alert'],
    [2, 'fatal', 'critical', 'crit', '60'],
    [3, 'error', 'err', '50'],
    [4, 'warn', 'warning', '40'],
    [5, 'notice'],
    [6, 'info', 'informational', '30'],
    [7, 'debug', 'trace', '20', '10'],
  ].flatMap(([severity, ...words]) => words.map((word) => [String(word), Number(severity)])),
);
const INFORMATIONAL = 6;
const SPACE = 0x20;

/** `sequenceId` wraps around to 1 after this value. */
const MAX_SEQUENCE_ID = 2_147_483_647;

/**
 * How messages are delimited (https://www.rfc-editor.org/rfc/rfc6587): by a length prefix or a trailing
 * newline. A collector that expects the other framing drops every line, and reports that only in its own log.
 */
export type Framing = 'octet-counting' | 'newline';

/**
 * By default, rsyslog accepts messages of up to 8,096 bytes (measured), and Fluentd and the OpenTelemetry
 * Collector up to 8,192. They truncate or drop longer ones.
 */
const MESSAGE_BYTES = 8000;
/** The space reserved for the MSGID of a part, such as `1/2`. */
const PART_BYTES = 15;

/**
 * Formats a line as a framed RFC 5424 message (https://www.rfc-editor.org/rfc/rfc5424). `sequenceId` reveals
 * duplicate and missing lines. A line that is too long is split into messages that share a `sequenceId` and
 * have the MSGIDs `1/3`, `2/3`, `3/3`.
 *
 * @param number the line number, counted from 1 across all services of the node
 */
export function syslogFrames(line: LogLine, number: number, node: string, framing: Framing): Buffer {
  const priority = FACILITY * 8 + severityOf(line.text);
  const time = new Date(line.at).toISOString();
  const sequenceId = ((number - 1) % MAX_SEQUENCE_ID) + 1;
  const header = (part: string) =>
    `<${priority}>1 ${time} ${node} ${line.service} - ${part} [meta sequenceId="${sequenceId}"] `;
  const text = withoutName(line);
  const room = MESSAGE_BYTES - header('-').length;
  const parts = text.length <= room ? [text] : partsOf(text, room - PART_BYTES);
  const messages = parts.map((part, index) =>
    Buffer.concat([Buffer.from(header(parts.length === 1 ? '-' : `${index + 1}/${parts.length}`)), part]),
  );
  return Buffer.concat(messages.flatMap((message) => framed(message, framing)));
}

function framed(message: Buffer, framing: Framing): Buffer[] {
  if (framing === 'octet-counting') return [Buffer.from(`${message.length} `), message];
  // Fluent Bit also treats a NUL byte as the end of a message.
  return [
    message.includes(0) ? Buffer.from(message.map((byte) => byte || SPACE)) : message,
    Buffer.of(NEWLINE),
  ];
}

/** Splits text at UTF-8 character boundaries into parts of at most `bytes`. */
function partsOf(text: Buffer, bytes: number): Buffer[] {
  const parts: Buffer[] = [];
  for (let from = 0; from < text.length; ) {
    let end = Math.min(from + bytes, text.length);
    for (let back = 0; back < 3 && isInsideCharacter(text[end]); back += 1) end -= 1;
    parts.push(text.subarray(from, end));
    from = end;
  }
  return parts;
}

function isInsideCharacter(byte: number | undefined): boolean {
  return byte !== undefined && byte >= 0x80 && byte < 0xc0;
}

/** Strips the service name prefix, because the message header already contains the name. */
function withoutName({ service, text, isPlain }: LogLine): Buffer {
  if (isPlain) return text;
  const name = Buffer.from(`${service}: `);
  return text.subarray(0, name.length).equals(name) ? text.subarray(name.length) : text;
}

/** Derives the severity from the `level` field of a JSON line. */
function severityOf(text: Buffer): number {
  const start = text.indexOf('{');
  // JSON begins the line, or follows the service's name.
  if (start === -1 || start > 34) return INFORMATIONAL;
  try {
    const { level } = JSON.parse(text.toString('utf8', start));
    return SEVERITIES.get(String(level).toLowerCase()) ?? INFORMATIONAL;
  } catch {
    return INFORMATIONAL;
  }
}
