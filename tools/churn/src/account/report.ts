import { KINDS } from '../load/record.ts';
import { markdownTable, type Table } from '../report/table.ts';
import { middleAndTail, type Spread } from '../statistics.ts';
import type { Stage } from './stages.ts';
import type { Summary } from './summary.ts';
import type { Window } from './window.ts';

/** A longer list of failed requests would reveal no new pattern. */
const LISTED_MAX = 40;

/** Formats a run as Markdown that is also readable in a terminal. */
export function report(summary: Summary): string {
  return [
    ...tablesOf(summary).map(markdownTable),
    ...listed('Slowest joins:', slowestLines(summary)),
    ...listed('Harmed:', harmedLines(summary)),
    verdict(summary).join('\n'),
  ].join('\n\n');
}

function listed(title: string, lines: readonly string[]): string[] {
  return lines.length > 0 ? [[`${title}\n\n\`\`\`text`, ...lines, '```'].join('\n')] : [];
}

function tablesOf({ kinds, disturbances, measures, stages, reloads, lag }: Summary): Table[] {
  const harm = ['repeated', 'lost, idempotent', 'lost, other'];
  return [
    {
      columns: ['kind', 'sent', 'right', ...harm],
      rows: kinds.map((row) => [
        row.kind,
        row.sent,
        row.right,
        row.repeated,
        row.lostIdempotent,
        row.lostOther,
      ]),
    },
    {
      columns: ['while', 'times', 'requests', ...harm],
      rows: disturbances.map((row) => [
        row.what,
        row.count,
        row.requests,
        row.repeated,
        row.lostIdempotent,
        row.lostOther,
      ]),
    },
    {
      columns: ['from - to', 'count', 'median ms', 'p99 ms'],
      rows: [
        ['docker run - first response', ...cells(measures.runToFirstAnswer)],
        ['same app in a plain container', ...cells(measures.plainRunToFirstAnswer)],
        ['app ready - first request, including the wait for its turn', ...cells(stages.readyToFirstRequest)],
        [
          'app ready - first response, including the wait for its turn',
          ...cells(measures.readyToFirstAnswer),
        ],
        ['app ready - in rotation in every balancer', ...cells(stages.readyToAppliedByAll)],
        ['docker stop - last request', ...cells(measures.stopToLastRequest)],
        ['docker stop - exit', ...cells(measures.stopToEnd)],
      ],
    },
    stageTable('docker run - app ready', stages.untilReady),
    stageTable('app ready - first response', stages.sinceReady),
    {
      columns: ['of the run', 'count'],
      rows: [
        ['HAProxy reloads', reloads.count],
        ['template changes (one reload each)', reloads.expected],
        ['request send delay, ms (p99)', lag.p99],
        ['request send delay, ms (max)', lag.max],
      ],
    },
  ];
}

const stageTable = (way: string, stages: readonly Stage[]): Table => ({
  columns: [`${way}, by stage`, 'count', 'median ms', 'p99 ms', 'share'],
  rows: stages.map(({ what, took, share }) => [what, ...cells(took), `${Math.round(share * 100)} %`]),
});

const cells = (spread: Spread) => [spread.count, ...middleAndTail(spread)];

/** States whether the run met the guarantees. */
function verdict(summary: Summary): string[] {
  const { kinds, harmed, broken, failures, reloads } = summary;
  const sent = kinds.reduce((sum, row) => sum + row.sent, 0);
  const problems = [
    ...(broken.length > 0 ? [`${broken.length} of ${sent} requests failed unexpectedly.`] : []),
    ...(reloads.count > reloads.expected
      ? [`HAProxy was reloaded ${reloads.count} times for ${reloads.expected} template changes.`]
      : []),
    ...failures.map(({ what, why }) => `${what} did not finish: ${why}`),
  ];
  if (problems.length > 0) return problems.map((problem) => `BROKEN: ${problem}`);
  return harmed.length > 0
    ? [`Kept: only ${harmed.length} of ${sent} requests failed, each during a kill${whileDown(summary)}.`]
    : [`Kept: all ${sent} requests succeeded.`];
}

/** Describes the losses that are acceptable only because all balancers were down. */
function whileDown({ balancers, harmed }: Summary): string {
  const count = harmed.filter(
    ({ record, excuse }) =>
      record.outcome === 'lost' && KINDS[record.kind].repeatable && excuse?.what === 'crash haproxy',
  ).length;
  if (count === 0) return '';
  return `; ${count} of them while ${balancers === 1 ? 'the only balancer was' : 'all balancers were'} down`;
}

function harmedLines({ harmed }: Summary): string[] {
  const lines = harmed.slice(0, LISTED_MAX).map(({ record, during, excuse }) => {
    const what = record.outcome === 'lost' ? `lost: ${record.why}` : `repeated: ${record.repeated}`;
    const ms = record.endedAt - record.sentAt;
    return `#${record.id} ${record.kind}, ${ms} ms, ${what}; during ${names(during)}${excuse ? '' : '; UNEXPECTED'}`;
  });
  const more = harmed.length - lines.length;
  return more > 0 ? [...lines, `and ${more} more`] : lines;
}

function slowestLines({ slowestJoins }: Summary): string[] {
  return slowestJoins.map(
    ({ node, ms, beside }) =>
      `${node}: ${ms} ms from app ready to first response, concurrent with ${names(beside)}`,
  );
}

function names(windows: readonly Window[]): string {
  return windows.map(({ what, node }) => `${what} of ${node}`).join(', ') || 'nothing';
}
