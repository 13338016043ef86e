/**
 * Guesses which of the files that a container has written are an app's data. That decides only what a plan warns about,
 * because the container is kept in any case. It does no I/O.
 */

import { posix } from 'node:path';
import type { FileChanges } from '../../engine/container-files.ts';
import { isBelow } from '../../model/mounts.ts';

/**
 * What makes a file data: `marker` and `upload` are data by their paths. `late` is if it was written after the app's
 * start, and any file is if it has a database's signature. `transient` is in a directory for temporary files.
 * `configuration` is not data, but a new volume receives it.
 */
const HINTS = ['marker', 'database', 'upload', 'late', 'unknown', 'transient', 'configuration'] as const;

export interface Candidate {
  readonly path: string;
  readonly hint: (typeof HINTS)[number];
}

/** A place with data. */
export interface Location {
  readonly kind: 'database' | 'files';
  readonly path: string;
  /** It is one file among the app's code, where no volume can be mounted. */
  readonly isLoose: boolean;
  /** The files in it that may be data. A volume further down may receive them all. */
  readonly files?: readonly string[];
}

const anyOf = (words: string) => `(${words.trim().split(/\s+/).join('|')})`;
const extension = (words: string) => new RegExp(`\\.${anyOf(words)}$`, 'i');
const directory = (words: string) => new RegExp(`/${anyOf(words)}(?=/)`, 'i');

const SYSTEM = new RegExp(
  `^/${anyOf(`run(?!/rollcall/home/) var/(run|lock|spool) dev proc sys (opt|etc)/rollcall opt/s6 \\.rollcall-app etc/(ssl|pki|alternatives)
    (usr/(local/)?)?(lib(64)?|libexec|include) usr/share/(doc|man|fonts|icons|locale|mime|pixmaps|zoneinfo)
    var/lib/(apt|dpkg|rpm|dnf|nginx|apache2|php|postfix|clamav)`)}(/|$)`,
);
/** Any program may keep its temporary files and its state in these. */
const SHARED = /^\/(tmp|var\/(tmp|cache|log)|(root|home\/[^/]+|run\/rollcall\/home)\/\.[^/]+)\//;
/** The databases in these are not the app's. */
const PROFILE = directory('(google-)?chrom(e|ium) libreoffice \\.(pki|mozilla)');
/** Apps also store their uploads below these. */
const WORK = '[._]*te?mp \\.(next(?!/standalone)|nuxt|output|svelte-kit)';
const WORK_DIRECTORIES = new RegExp(directory(WORK), 'gi');
const TRANSIENT =
  directory(`${WORK} ([^/]*[._-]|__py)?caches?_* logs? (flask_)?sessions? storage/(framework|debugbar)
  node_modules (site|dist)-packages (?<!/(media|uploads)/.*)vendor go/pkg thumb(nail)?s matplotlib nltk_data
  \\.(npm|yarn|pnpm-store|bun|deno|bundle|gem|m2|gradle|cargo|nuget|dotnet|venv|git|pm2)`);
const TRANSIENT_FILE =
  /(\.(log(\.[\w-]+)*|pid|sock|lock|tmp|pyc)|-(shm|journal)|\/(celerybeat-schedule[^/]*|\.coverage|core)|cache\.(db|sqlite3?)(-wal)?)$/i;
const CODE =
  extension(`(html?|css|[cm]?js|svg|json|xml)(\\.(gz|br))? scss map [jt]sx? vue php py rb sh class jar so beam
  [mp]o woff2? [ot]tf eot ico wasm conf cnf cfg ini toml ya?ml env pem crt key pub`);
const ASSET = extension('css [cm]?js html?');
const ASSET_DIRECTORY = directory('static(files|_root)? assets dist build packs _next themes plugins');
const UPLOAD_DIRECTORY = directory('[\\w-]*upload(s|ed)?(_?files)? attachments');
const STORAGE_DIRECTORY = directory('media(files|_root)? storage avatars user[_-]?(files|content)');
const DATA_DIRECTORY = directory('[._]?data db files documents');
const DOCUMENT = extension('jpe?g png gif webp avif heic pdf docx? xlsx? pptx? od[tsp] mp[34] mov webm wav');
const DATABASE_NAME = extension('(db|sqlite)3?(-wal)? duckdb rdb mdb bolt');
/** PostgreSQL, InnoDB, MongoDB, LevelDB and RocksDB, Redis, and Lucene keep a directory with one of these. */
const MARKER = /\/(PG_VERSION|ibdata1|WiredTiger|MANIFEST-\d+|appendonly\.aof[^/]*|segments_[\da-z]+)$/;
const JSON_DATABASE = /\/db\.json$/;
/** An image may bring these, but they hold no code. */
const DEDICATED = /^\/var\/lib\/.|\/(([\w-]*[._])?data|storage|instance|sqlite|[._]*te?mp)$/i;

/** The offsets and bytes of SQLite and its write-ahead log, Redis, H2, DuckDB, Bolt and LMDB. */
const SIGNATURES = [
  [0, 'SQLite format 3\0'],
  [0, '\x37\x7f\x06\x82'],
  [0, '\x37\x7f\x06\x83'],
  [0, 'REDIS00'],
  [0, 'H:2,'],
  [8, 'DUCK'],
  [16, '\xed\xda\x0c\xed'],
  [16, '\xde\xc0\xef\xbe'],
] as const;

export function hasDatabaseSignature(path: string, head: Buffer): boolean {
  // NeDB and its like store lines of JSON.
  if (path.endsWith('.db') && head.toString('latin1', 0, 2) === '{"') return true;
  return SIGNATURES.some(
    ([offset, bytes]) => head.toString('latin1', offset, offset + bytes.length) === bytes,
  );
}

export const isDocument = (path: string) => DOCUMENT.test(path);
/** Whether a path belongs to the app only if it is below the app's working directory. */
export const isOutsideApp = (path: string) => SYSTEM.test(path) || SHARED.test(path);

/** @returns the most likely first */
export function findCandidates(
  written: readonly string[],
  changes: FileChanges,
  workingDirectory: string,
): Candidate[] {
  const isInWorkingDirectory = (path: string) => isBelow(path, workingDirectory);
  const possible = written.filter(
    (path) =>
      !(PROFILE.test(path) || TRANSIENT_FILE.test(path)) &&
      (!SYSTEM.test(path) || isInWorkingDirectory(path)),
  );
  const isInApp = (path: string) => isInWorkingDirectory(path) || !SHARED.test(path);
  const isTransient = (path: string) => TRANSIENT.test(isInApp(path) ? withoutWorkDirectories(path) : path);
  const paths = possible.filter((path) => !isTransient(path));
  const transient = possible
    .filter((path) => isTransient(path) && isInApp(path) && !isDocument(path))
    .flatMap((path): Candidate[] => {
      // Search indexes and caches have the markers of a database too.
      const isCache = TRANSIENT.test(path.replace(WORK_DIRECTORIES, '')) && !DATABASE_NAME.test(path);
      const hint = (!isCache && databaseHint(path)) || (CODE.test(path) ? undefined : 'transient');
      return hint ? [{ path, hint }] : [];
    });
  const inImage = (path: string): string =>
    changes.get(path) && path !== '/' ? inImage(posix.dirname(path)) : path;
  const built = new Set(paths.filter((path) => ASSET.test(path)).map(inImage));
  const rank = ({ hint, path }: Candidate) => 2 * HINTS.indexOf(hint) + Number(posix.extname(path) === '');
  return paths
    .flatMap((path) => {
      const hint = hintOf(path, built.has(inImage(path)));
      return hint ? [{ path, hint }] : [];
    })
    .concat(transient)
    .sort((a, b) => rank(a) - rank(b) || (a.hint === 'upload' ? -1 : 1) * (a.path.length - b.path.length));
}

/** `tmp/uploads` and `.output/public` hold an app's files, unlike `uploads/tmp`. */
function withoutWorkDirectories(path: string): string {
  const start = [UPLOAD_DIRECTORY, /\/(public|storage)(?=\/)/]
    .map((pattern) => path.search(pattern))
    .find((index) => index >= 0);
  return start === undefined
    ? path
    : path.slice(0, start).concat('/').replace(WORK_DIRECTORIES, '') + path.slice(start + 1);
}

function databaseHint(path: string): Candidate['hint'] | undefined {
  if (MARKER.test(path) || JSON_DATABASE.test(path)) return 'marker';
  return DATABASE_NAME.test(path) ? 'database' : undefined;
}

/** @param isBuilt scripts, styles or pages were written next to it */
function hintOf(path: string, isBuilt: boolean): Candidate['hint'] | undefined {
  const database = databaseHint(path);
  if (database) return database;
  const other = isBuilt ? undefined : 'configuration';
  if (/\/(\.[^/]*|index\.(html|php))$/.test(path)) return other;
  const isAsset = isBuilt && ASSET_DIRECTORY.test(path);
  // Libraries have directories such as `uploads` too, but deeper than `static/uploads`.
  if (
    UPLOAD_DIRECTORY.test(path) &&
    (!isAsset || /\/static\/uploads\//.test(path)) &&
    !/\.(php|py|js)$/.test(path)
  )
    return 'upload';
  if (isAsset || (ASSET_DIRECTORY.test(path) && DOCUMENT.test(path)))
    return DOCUMENT.test(path) ? 'late' : undefined;
  if (CODE.test(path)) return DATA_DIRECTORY.test(path) && /\.json$/.test(path) ? 'late' : other;
  if (STORAGE_DIRECTORY.test(path) || (DOCUMENT.test(path) && !isBuilt)) return 'upload';
  return DOCUMENT.test(path) || DATA_DIRECTORY.test(path) ? 'late' : 'unknown';
}

/** The directory on which a volume would keep a file, or else the file itself. */
export function locate(file: string, kind: Location['kind'], changes: FileChanges): Location {
  const named = [UPLOAD_DIRECTORY, STORAGE_DIRECTORY].flatMap((pattern) => {
    const match = pattern.exec(file);
    return match ? [file.slice(0, match.index + match[0].length)] : [];
  });
  const [outermost] = named.sort();
  if (outermost) return { kind, path: outermost, isLoose: false };
  const parent = posix.dirname(file);
  const isTop = /^(\/[^/]*|\/home\/[^/]+|.*\/(app|src|html|www|public|static))$/.test(parent);
  if (!(changes.get(parent) || DEDICATED.test(parent) || (!isTop && (kind === 'files' || MARKER.test(file)))))
    return { kind, path: file.replace(/-wal$/, ''), isLoose: true };
  // Uploads are often sorted by date, or by the start of a hash.
  return {
    kind,
    path: kind === 'files' ? parent.replace(/(?<=.)(\/[\da-f-]+)+$/, '') : parent,
    isLoose: false,
  };
}

/** Where a volume receives a location's data. */
export function volumePathFor({ path, isLoose }: Location): string {
  return isLoose ? posix.join(path, '../data') : path;
}

/** An SQLite database is incomplete without its log. */
export function pathsOf({ kind, path, isLoose }: Location): string[] {
  return isLoose && kind === 'database'
    ? ['', '-wal', '-journal', '.wal'].map((suffix) => path + suffix)
    : [path];
}
