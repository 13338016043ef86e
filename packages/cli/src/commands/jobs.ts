import {
  askMonitor,
  CliError,
  createContext,
  type DeployContext,
  msg,
  readJob,
  readJobs,
  requireCluster,
  runJobNow,
  setJobPaused,
  suggest,
} from '@rollcall/deploy';
import { clusterOptions, json, serviceName } from '../options/common-options.ts';
import { flag } from '../options/options.ts';
import { jobLine, jobsText, outcomeText, runsText } from '../output/jobs-text.ts';
import { createPaint } from '../output/text.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

const ACTIONS = ['run', 'pause', 'resume'] as const;

export const jobs = defineCommand({
  usage: 'jobs [service]',
  summary: 'Show, run or pause scheduled jobs',
  details: [
    'Lists the services that have a `schedule`, with their next and last runs. With a service, it also lists ' +
      'the recent runs. Their output is in `rollcall logs`.',
    'A run that you request starts after the current one, even if the job is paused. The command waits for it, ' +
      'and fails if the run does. Ctrl-C does not stop the run.',
  ],
  options: {
    service: serviceName({ description: 'Name of the job' }),
    run: flag({ description: 'Run the job now' }),
    pause: flag({ description: 'Skip scheduled runs until --resume, even after a deploy' }),
    resume: flag({ description: 'Continue with the next scheduled time' }),
    json,
    ...clusterOptions,
  },
  examples: [
    ['Show all jobs', 'rollcall jobs'],
    ['Run one now', 'rollcall jobs report --run'],
    ['Pause it', 'rollcall jobs report --pause'],
  ],
  // No container changes, and you must be able to pause a job during a deploy.
  locks: false,
  async run(values, host) {
    const { service } = values;
    const [action, other] = ACTIONS.filter((each) => values[each]);
    if (other) throw new CliError('USAGE', `--${action} cannot be combined with --${other}`);
    if (action && service === undefined) {
      throw new CliError('USAGE', `--${action} needs the name of a job`, {
        advice: msg`${suggest('jobs')} lists them.`,
      });
    }
    const driver = await openCluster(values, host);
    let found = await requireCluster(await driver.read());
    if (action && service !== undefined) {
      const result = await act(action, service, createContext(driver, found, host, {}));
      if (!values.json) return host.print(`${result}\n`);
      found = await driver.read();
    }
    const listed = service === undefined ? await readJobs(found) : [await readJob(found, service)];
    const { backups = [] } = (await askMonitor({}, found, host.clock)) ?? {};
    const all = listed.map((job) => ({ ...job, ...backups.find((each) => each.service === job.service) }));
    const [now, paint] = [Date.now(), createPaint(host.stdout)];
    if (values.json) host.printJson(all.map((job) => jobLine(job, now)));
    else if (all.length === 0) host.stderr.write(`${found.name} has no scheduled jobs\n`);
    else host.print(msg`${jobsText(all, now, paint)}${service === undefined ? '' : runsText(all, paint)}`);
  },
});

/** @returns the line that reports the result */
async function act(
  action: (typeof ACTIONS)[number],
  service: string,
  context: DeployContext,
): Promise<string> {
  if (action !== 'run') {
    await setJobPaused(service, action === 'pause', context);
    return `${service} is ${action === 'pause' ? 'paused' : 'no longer paused'}`;
  }
  const run = await runJobNow(service, context);
  context.progress.end();
  const result = `run ${run.number} of ${service}: ${outcomeText(run)}`;
  if (run.outcome === 'succeeded') return result;
  throw new CliError('JOB_FAILED', result, { advice: msg`See ${suggest(`logs ${service}`)}.` });
}
