/**
 * Rejects an SQL script whose text changed when it was saved, which a server would load without an error. Before
 * version 7.4, PowerShell decodes a program's output with the console's code page, and encodes it again.
 */

import { isUtf8 } from 'node:buffer';
import { BackupError } from '../errors.ts';
import { ANSI_PAGES, CONSOLE_PAGES, findMisreading } from './code-pages.ts';
import { DUMP_AGAIN, type Saving } from './file-format.ts';

/** These bound the sample of a large script. */
const RUNS_MAX = 5_000;
const RUN_LENGTH_MAX = 1_000;
const EXAMPLE_LENGTH = 6;

const NOT_ASCII = /[\x80-\xff]/;
const DECLARATION =
  /^(?:\/\*!\d+ )?SET (?:NAMES|CHARSET|CHARACTER SET|client_encoding|(character_set_client))[ =]+'?([@\w-]+)/i;
/** With these encodings, a server takes UTF-8 as it is. */
const KEEPS_UTF_8 = /^(utf-?8|unicode|sql_ascii|binary)/i;
const ROW = /^(INSERT |REPLACE |\()/i;
const BINARY_TYPE = /blob|binary|\b(bit|geom\w+|(multi)?(point|linestring|polygon)|vector)\b/i;
/** Text has no control character near a symbol, but decoded binary data soon does. */
const DECODED_BINARY = /[\cA-\cF\cN-\cY][^']{0,8}[^\P{S}\0-\x7f]|[^\P{S}\0-\x7f][^']{0,8}[\cA-\cF\cN-\cY]/u;
/** MySQL's utf8mb3 stores these, although UTF-8 forbids them. */
const SURROGATES = /\xed[\xa0-\xbf][\x80-\xbf]/g;

export class TextCheck {
  readonly #isMysql: boolean;
  readonly #saving: Saving | undefined;
  /** Distinct sequences of characters outside ASCII. */
  readonly #runs = new Set<string>();
  #lineNumber = 0;
  #scriptEncoding = 'utf8';
  /** mysqldump switches to another one for a definition, and back with a variable. */
  #encoding = 'utf8';
  /** Only mysqldump writes their bytes as they are. */
  #hasBinaryColumns = false;
  #hasDecodedBinary = false;
  /** A program that encodes the text again writes valid UTF-8. */
  #hasRawBytes = false;

  constructor(isMysql: boolean, saving: Saving | undefined) {
    this.#isMysql = isMysql;
    this.#saving = saving;
  }

  /** @param line in Latin-1 @throws BackupError `BAD_FILE` */
  note(line: string, isCopiedRow: boolean): void {
    this.#lineNumber += 1;
    if (!isCopiedRow && !ROW.test(line)) this.#noteStatement(line);
    if (!(this.#saving || this.#isMysql) || !NOT_ASCII.test(line)) return;
    const bytes = Buffer.from(line, 'latin1');
    if (!isUtf8(bytes)) this.#noteRawBytes(line);
    else if (this.#saving) this.#noteUtf8(bytes.toString());
  }

  /** @throws BackupError `BAD_FILE` */
  finish(): void {
    if (this.#hasRawBytes) return;
    if (this.#hasDecodedBinary)
      throw damaged(`its binary values were saved as text, as by PowerShell's \`>\`. ${DUMP_AGAIN}`);
    // Many databases have text that their app once decoded with an ANSI code page, and CRLF alone proves nothing.
    const pages = this.#saving === 'CRLF' ? CONSOLE_PAGES : [...CONSOLE_PAGES, ...ANSI_PAGES];
    const misreading = findMisreading([...this.#runs], pages);
    if (!misreading) return;
    const { page, found, meant } = misreading;
    const example = found.length > EXAMPLE_LENGTH ? '' : `, so it has "${found}" instead of "${meant}"`;
    throw damaged(
      `its text was decoded with code page ${page} or a similar one, as by PowerShell's \`>\`${example}. ${DUMP_AGAIN}`,
    );
  }

  #noteStatement(line: string): void {
    const [, temporary, declared] = DECLARATION.exec(line) ?? [];
    if (declared) this.#encoding = declared.startsWith('@') ? this.#scriptEncoding : declared;
    if (declared && !temporary) this.#scriptEncoding = this.#encoding;
    this.#hasBinaryColumns ||= this.#isMysql && BINARY_TYPE.test(line);
  }

  /** A dump turns off MySQL's strict mode, so the server would store a question mark for each such byte. */
  #noteRawBytes(line: string): void {
    this.#hasRawBytes = true;
    if (!this.#isMysql || this.#hasBinaryColumns || !ROW.test(line) || !/^utf8/i.test(this.#encoding)) return;
    if (isUtf8(Buffer.from(line.replace(SURROGATES, ''), 'latin1'))) return;
    throw damaged(
      `line ${this.#lineNumber} is not valid UTF-8, as after PowerShell's Set-Content or an editor saved it with a code page. ${DUMP_AGAIN}`,
    );
  }

  #noteUtf8(text: string): void {
    if (this.#saving !== 'CRLF' && !KEEPS_UTF_8.test(this.#encoding))
      throw damaged(
        `it declares the encoding ${this.#encoding}, but was saved as ${this.#saving}, as by PowerShell's \`>\`. ${DUMP_AGAIN}`,
      );
    this.#hasDecodedBinary ||= this.#hasBinaryColumns && DECODED_BINARY.test(text);
    for (const [run] of text.matchAll(/[^\0-\x7f]+/g)) {
      if (this.#runs.size === RUNS_MAX) return;
      // A substring would keep its whole line in memory.
      if (run.length <= RUN_LENGTH_MAX) this.#runs.add(Buffer.from(run).toString());
    }
  }
}

const damaged = (reason: string) => new BackupError('BAD_FILE', reason);
