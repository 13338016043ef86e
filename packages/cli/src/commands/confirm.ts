/** Every command passes its destructive or surprising steps through here before it changes anything. */

import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { Checkout, type ClusterLocation, readOwnership, takeoverRisk } from '@rollcall/app-file';
import {
  type CheckedPlan,
  CliError,
  type Cluster,
  type History,
  Interruption,
  type Risk,
} from '@rollcall/deploy';
import { risksText } from '../output/plan-text.ts';
import { createPaint } from '../output/text.ts';
import type { CommandHost } from './command.ts';

/** The command holds the cluster's lock, so a forgotten prompt would block someone else's rollback. */
const PROMPT_TIMEOUT_MS = 120_000;

type PromptHost = Pick<CommandHost, 'stdin' | 'stdout' | 'stderr' | 'progress' | 'signal'>;

export interface Guard {
  readonly cluster: Pick<Cluster, 'name' | 'engine'>;
  readonly isProtected: boolean;
  readonly yes: boolean;
  /** The plan on stdout already shows the risks. */
  readonly isInPlan?: boolean;
}

/**
 * Prompts on a terminal. Scripts get warnings, and continue unless the app is protected.
 *
 * @throws CliError `APP_TAKEN`, `NOT_CONFIRMED`
 */
export async function confirm(risks: readonly Risk[], guard: Guard, host: PromptHost): Promise<void> {
  if (risks.length === 0) return;
  const { cluster, isProtected, yes, isInPlan } = guard;
  const takeover = risks.find(({ kind }) => kind === 'takeover');
  if (takeover && !yes) {
    throw new CliError('APP_TAKEN', takeover.text, {
      advice: [
        'Nothing was changed. For a separate app, set another `name` in the Compose file.',
        'If it is the same app, run `git fetch` (with --unshallow in a shallow clone) and try again.',
        'With --yes, the command changes or removes that app regardless of its owner.',
      ],
    });
  }
  const isShown = isInPlan && host.stdout.isTTY;
  const adviceOf = ({ advice = [] }: Risk) => (isInPlan ? [] : advice.map((line) => `    ${line}`));
  const terminal = yes ? undefined : terminalOf(host);
  if (terminal) {
    host.progress.print(isShown ? '' : risksText(risks, createPaint(host.stderr)));
    return await prompt(risks, cluster, terminal, host);
  }
  if (!yes && (isProtected || risks.some(({ needsConsent }) => needsConsent))) {
    const reason = isProtected ? `${cluster.name} is protected, and ` : '';
    throw new CliError('NOT_CONFIRMED', `${reason}these steps need confirmation`, {
      advice: [
        ...risks.flatMap((risk) => [`  ${risk.text}`, ...adviceOf(risk)]),
        'Nothing was changed. If you intend them, run the command on a terminal, or pass --yes.',
      ],
    });
  }
  if (!isShown) for (const risk of risks) host.progress.warn([`${risk.text}.`, ...adviceOf(risk)].join('\n'));
}

/** Some CI services allocate a terminal at which nobody can type. */
export function terminalOf({ stdin, stderr }: PromptHost): Readable | undefined {
  const isUnattended = !/^(false|0|)$/i.test(process.env['CI'] ?? '');
  return stdin && 'isTTY' in stdin && stdin.isTTY && stderr.isTTY && !isUnattended ? stdin : undefined;
}

/** Offers something that the user probably wants. @returns undefined without a terminal */
export async function offer(question: string, host: PromptHost): Promise<boolean | undefined> {
  const terminal = terminalOf(host);
  if (!terminal) return undefined;
  host.progress.print(`${question} [Y/n] `);
  const line = await readLine(terminal, host.signal);
  if (line === undefined) host.progress.print('\n');
  if (host.signal.aborted) throw new Interruption('nothing was changed');
  return line !== undefined && /^(y|yes|)$/i.test(line);
}

async function prompt(
  risks: readonly Risk[],
  { name, engine }: Guard['cluster'],
  input: Readable,
  { progress, signal }: PromptHost,
): Promise<void> {
  const deletes = risks.some(({ kind }) => kind === 'deletion');
  progress.print(
    deletes
      ? `To delete this data at ${engine.host}, type the app's name (${name}): `
      : `Apply this to ${name} at ${engine.host}? [y/N] `,
  );
  const line = await readLine(input, signal);
  if (line === undefined) progress.print('\n');
  else if (deletes ? line === name : /^y(es)?$/i.test(line)) return;
  if (signal.aborted) throw new Interruption('nothing was changed');
  throw new CliError('NOT_CONFIRMED', 'the steps were not confirmed', { advice: 'Nothing was changed.' });
}

/** @returns undefined after Ctrl-C, Ctrl-D or the timeout */
async function readLine(input: Readable, signal: AbortSignal): Promise<string | undefined> {
  const lines = createInterface({ input, signal, terminal: false });
  const timer = setTimeout(() => lines.close(), PROMPT_TIMEOUT_MS);
  try {
    const [line] = await Promise.race([once(lines, 'line'), once(lines, 'close')]);
    return line?.trim();
  } finally {
    clearTimeout(timer);
    lines.close();
  }
}

/** The protection and the risks of a command that only takes its cluster from the app file, which may be another repository's. */
export function guardAt(
  location: ClusterLocation,
  history: History,
  ownRisks: (plan: CheckedPlan) => Promise<Risk[]>,
) {
  const risks = async (plan: CheckedPlan) => {
    const checkout = location.directory === undefined ? undefined : await Checkout.read(location.directory);
    const isForeign = (await readOwnership(checkout, history)) === 'foreign';
    const takeover = isForeign ? [takeoverRisk(location.name, history.app.repository, checkout)] : [];
    return [...takeover, ...(await ownRisks(plan))];
  };
  return { risks, isProtected: location.isProtected === true || history.app.isProtected };
}
