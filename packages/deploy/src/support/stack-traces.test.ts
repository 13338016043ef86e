import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { excerptOf, lastMessage } from './stack-traces.ts';

const times = (count: number, lines: (at: number) => string | string[]) =>
  Array.from({ length: count }, (_, at) => lines(at)).flat();

/** Each has its exception, and the lines around it. */
const TRACES: Record<string, [exception: string, log: (exception: string, depth: number) => string[]]> = {
  Python: [
    'sqlite3.OperationalError: no such column: phone',
    (exception, depth) => [
      'Traceback (most recent call last):',
      ...times(depth, (at) => [
        `  File "/app/shop.py", line ${at}, in read`,
        '    return rows()',
        '           ~~~~^^',
      ]),
      exception,
    ],
  ],
  "Python's exception groups": [
    '    | ValueError: bad value',
    (exception, depth) => [
      '    | Traceback (most recent call last):',
      ...times(depth, (at) => [`    |   File "/app/shop.py", line ${at}, in read`, '    |     await rows()']),
      exception,
    ],
  ],
  'Node.js': [
    'error: column "phone" does not exist',
    (exception, depth) => [
      "      throw new DatabaseError('…');",
      '      ^',
      '',
      exception,
      ...times(depth, (at) => `    at read (/app/shop.js:${at}:7)${at === depth - 1 ? ' {' : ''}`),
      ...times(18, (at) => `  property${at}: undefined,`),
      '}',
      '',
      'Node.js v22.1.0',
    ],
  ],
  'a cause in Node.js': [
    '    Error: connect ECONNREFUSED 10.0.0.2:5432',
    (exception, depth) => [
      'AggregateError [ECONNREFUSED]:',
      '    at connect (node:net:1:1) {',
      "  code: 'ECONNREFUSED',",
      '  [errors]: [',
      exception,
      ...times(depth, (at) => `        at connect (node:net:${at}:7)`),
      '  ]',
      '}',
    ],
  ],
  Ruby: [
    "shop.rb:2:in 'Object#read': no phone (KeyError)",
    (exception, depth) => [exception, ...times(depth, (at) => `\tfrom shop.rb:${at}:in 'Array#each'`)],
  ],
  Rake: [
    'PG::UndefinedColumn: ERROR:  column "phone" does not exist',
    (exception, depth) => [
      exception,
      'LINE 1: SELECT phone',
      ...times(depth, (at) => `/app/db/migrate/1_phone.rb:${at}:in \`change'`),
      'Tasks: TOP => db:migrate',
    ],
  ],
  Rails: [
    '[5f1c] NoMethodError (undefined method for nil):',
    (exception, depth) => [
      exception,
      '[5f1c]   ',
      ...times(depth, (at) => `[5f1c] app/models/shop.rb:${at}:in 'Shop#read'`),
    ],
  ],
  Java: [
    'Caused by: java.sql.SQLException: no column phone',
    (exception, depth) =>
      ['java.lang.IllegalStateException: no bean', exception].flatMap((line) => [
        line,
        '  Position: 8',
        ...times(depth, (at) => `\tat shop.Shop.read(Shop.java:${at}) ~[shop.jar:1]`),
        '\t... 12 common frames omitted',
      ]),
  ],
  PHP: [
    'PHP Fatal error:  Uncaught PDOException: no column phone in /app/shop.php:3',
    (exception, depth) => [
      exception,
      'Stack trace:',
      ...times(depth, (at) => `#${at} ${at % 2 ? '[internal function]' : '/app/shop.php(3)'}: read()`),
      `#${depth} {main}`,
      '  thrown in /app/shop.php on line 3',
    ],
  ],
  Go: [
    'panic: assignment to entry in nil map',
    (exception, depth) => [
      exception,
      ...times(5, (goroutine) => [
        '',
        `goroutine ${goroutine} [running]:`,
        ...times(depth, (at) => ['main.read(0x0?)', `\t/app/shop.go:${at} +0x2c`]),
      ]),
      'exit status 2',
    ],
  ],
};

describe.each(Object.entries(TRACES))('%s', (_, [exception, trace]) => {
  it('shows the exception and the lines around it instead of the frames', () => {
    const excerpt = excerptOf(['starting', ...trace(exception, 30), 'stopping'], 15);
    expect([excerpt[0], excerpt.at(-1)]).toEqual(['starting', 'stopping']);
    expect(excerpt).toContain(exception);
  });

  it('shows it whatever follows, also with colors and CRLF', () => {
    const lengths = [fc.integer({ min: 1, max: 60 }), fc.nat(100)] as const;
    fc.assert(
      fc.property(...lengths, fc.constantFrom('', '\r', '\x1b[0m'), (depth, later, end) => {
        const log = [...trace(exception, depth), ...times(later, (at) => `GET /${at} 200`)];
        const excerpt = excerptOf(
          log.map((line) => line + end),
          12,
        );
        expect(excerpt).toContain(exception);
        expect(excerpt.length).toBeLessThanOrEqual(16);
      }),
    );
  });
});

it('keeps the innermost frames', () => {
  const frames = times(20, (at) => `    at main.js:${at}`);
  expect(excerptOf(['Error: no driver', ...frames, 'Node.js'], 12)).toEqual([
    'Error: no driver',
    ...frames.slice(0, 3),
    '    …',
    'Node.js',
  ]);
  const python = times(20, (at) => [`  File "main.py", line ${at}, in read`, '    read()']);
  expect(excerptOf([...python, 'KeyError: 1'], 12)).toEqual(['    …', ...python.slice(-2), 'KeyError: 1']);
});

it('is the last lines of a log without a trace', () => {
  fc.assert(
    fc.property(
      fc.array(fc.stringMatching(/^[ \w=:-]*\w$/).filter((line) => !/^\s+(at|from) /.test(line))),
      (log) => {
        expect(excerptOf(log, 5)).toEqual(log.slice(-5));
      },
    ),
  );
});

it.each([
  [
    ['Error: no key', '    at main (/app/a.js:1:1)', '    at run (node:main:2:2)', '', 'Node.js v20.1.0'],
    'Error: no key',
  ],
  [
    ['java.lang.IllegalStateException: no key', '\tat App.main(App.java:3)'],
    'java.lang.IllegalStateException: no key',
  ],
  [['Traceback (most recent call last):', '  File "a.py", line 1', 'KeyError: key'], 'KeyError: key'],
  [['Error: retrying', '    at main (/app/a.js:1:1)', 'the disk is full'], 'the disk is full'],
  [[], undefined],
])('finds the last message of %j', (log, message) => {
  expect(lastMessage(log)).toBe(message);
});
