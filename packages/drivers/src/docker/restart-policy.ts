import type { Container } from '@rollcall/docker';
import type Dockerode from 'dockerode';

export function restartPolicyOptions(policy: string) {
  const [Name = '', retries = 0] = policy.split(':');
  return { Name, MaximumRetryCount: Number(retries) };
}

/** @returns the previous policy */
export async function updateRestartPolicy(container: Container, policy: string): Promise<string> {
  const previous = restartPolicyText((await container.inspect()).HostConfig.RestartPolicy);
  if (previous !== policy) await container.update({ RestartPolicy: restartPolicyOptions(policy) });
  return previous;
}

export function restartPolicyText({
  Name,
  MaximumRetryCount,
}: Partial<Dockerode.HostRestartPolicy> = {}): string {
  return MaximumRetryCount ? `${Name}:${MaximumRetryCount}` : Name || 'no';
}
