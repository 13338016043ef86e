import type { Container } from '@rollcall/docker';

export function restartPolicyOptions(policy: string) {
  const [Name = '', retries = 0] = policy.split(':');
  return { Name, MaximumRetryCount: Number(retries) };
}

/** @returns the previous policy */
export async function updateRestartPolicy(container: Container, policy: string): Promise<string> {
  const { Name, MaximumRetryCount } = (await container.inspect()).HostConfig.RestartPolicy ?? {};
  const previous = `${Name || 'no'}${MaximumRetryCount ? `:${MaximumRetryCount}` : ''}`;
  if (previous !== policy) await container.update({ RestartPolicy: restartPolicyOptions(policy) });
  return previous;
}
