import { counted } from '@rollcall/deploy';
import type { RehearsalReport, Verdict } from '@rollcall/deploy/internal';
import { age, type Paint } from './text.ts';

type Row = readonly [title: string, lines: readonly string[], color?: 'red' | 'yellow'];

export function rehearsalText(app: string, report: RehearsalReport, now: number, paint: Paint): string {
  const { snapshots, migrations, runningRelease, newRelease, databases, notes } = report;
  const rows: Row[] = [
    [
      'data',
      snapshots.map(
        ({ service, id, time, isEmpty, isFresh }) =>
          `${service}: snapshot ${id.slice(0, 8)}, ${isFresh ? 'taken for this rehearsal' : `${age(now - Date.parse(time))} old`}${isEmpty ? ', EMPTY' : ''}`,
      ),
    ],
    ...migrations.map(
      ({ service, exitCode, seconds }): Row =>
        exitCode === 0
          ? ['migration', [`${service}: passed in ${seconds} s`]]
          : ['migration', [`${service}: FAILED with exit code ${exitCode} after ${seconds} s`], 'red'],
    ),
    ...verdictRows('running release', runningRelease),
    ...verdictRows('new release', newRelease),
    ...databases.flatMap(databaseRows),
    ['notes', notes.map((note) => `${note}.`)],
  ];
  const width = Math.max(...rows.map(([title]) => title.length));
  const lines = rows.flatMap(([title, texts, color]) =>
    texts.map((text, index) => {
      const safe = text.replace(/\p{Cc}/gu, ' ');
      return `  ${(index === 0 ? title : '').padEnd(width)}  ${color ? paint(color, safe) : safe}\n`;
    }),
  );
  return `${paint('bold', `Rehearsal of ${app}:`)}\n${lines.join('')}`;
}

function verdictRows(title: string, verdict: Verdict | undefined): Row[] {
  if (!verdict) return [[title, ['not started']]];
  const { comparedPages, failures, log } = verdict;
  const names = comparedPages > 0 ? `: ${pageNames(verdict.pages).join(', ')}` : '';
  const pages = `${counted(comparedPages, 'page')} compared${names}`;
  if (failures.length > 0)
    return [
      [title, [`FAILS on the migrated data; ${pages}`, ...failures], 'red'],
      ['', log.map((line) => `  ${line}`)],
    ];
  if (comparedPages === 0)
    return [[title, [`unknown; ${pages}. List some under x-rollcall.rehearse-paths.`], 'yellow']];
  return [[title, [`works; ${pages}`]]];
}

/** Names the service and the host only where the paths alone would be ambiguous. */
function pageNames(pages: Verdict['pages']): string[] {
  const parsed = pages.map(({ service, url }) => ({ service, url: new URL(url) }));
  const hasServices = new Set(parsed.map(({ service }) => service)).size > 1;
  const hasHosts = new Set(parsed.map(({ url }) => url.host)).size > 1;
  return parsed.map(
    ({ service, url }) =>
      `${hasHosts ? url.host : ''}${url.pathname}${url.search}${hasServices ? ` (${service})` : ''}`,
  );
}

function databaseRows({
  service,
  tables,
  droppedTables,
  droppedColumns,
  lostRows,
  lock,
}: RehearsalReport['databases'][number]): Row[] {
  const losses = [
    ...droppedTables.map((name) => `the table ${name} disappears`),
    ...droppedColumns.map((name) => `the column ${name} disappears`),
    ...lostRows.map(
      ({ table, before, after }) => `${table} loses ${before - after} of ${counted(before, 'row')}`,
    ),
  ];
  const blocked = lock?.blocksReads ? 'reads and writes' : 'writes';
  return [
    losses.length > 0
      ? [service, losses, 'yellow']
      : [service, [`nothing disappears from ${counted(tables, 'table')}`]],
    ['', lock ? [`the longest lock blocks ${blocked} of ${lock.table} for ${lock.seconds} s`] : []],
  ];
}
