/** For tests that drive the executor without a command. */
import {
  checkedPlan,
  createContext,
  type DriverContext,
  execute,
  findTemplate,
  type Operation,
  type Progress,
  systemClock,
} from '@rollcall/deploy';
import { connect, DockerDriver } from '@rollcall/drivers';
import { finishJobs, runHook } from '../../deploy/src/execute/job.ts';

/** Reads a cluster without taking its lock. */
export async function openContext(
  cluster: string,
  progress: Progress,
  signal: AbortSignal = new AbortController().signal,
): Promise<DriverContext> {
  const nothing = async () => undefined;
  const session = {
    progress,
    signal,
    clock: systemClock,
    unlock: nothing,
    relock: nothing,
    lockServer: <T>(action: () => Promise<T>) => action(),
  };
  const driver = new DockerDriver(await connect(), cluster, session);
  return createContext(driver, await driver.read(), session, { 'ready-limit': 600, watch: 0 });
}

/** Runs a command as the `before-deploy` of the service web, and replaces no node. */
export async function runBeforeDeploy(beforeDeploy: string[], context: DriverContext): Promise<void> {
  const { spec, imageId } = findTemplate(context, 'web');
  const web = {
    service: 'web',
    role: 'backend',
    count: 1,
    spec: { ...spec, beforeDeploy },
    imageId,
    dependsOn: [],
  } as const;
  const operations: Operation[] = [
    { do: 'call', name: 'finish jobs', run: finishJobs },
    { do: 'call', name: 'before-deploy', run: (step) => runHook(web, step) },
  ];
  await execute({ ...(await checkedPlan({}, context)), steps: [{ operations }] }, context);
}
