import type { Stage } from '../stage.ts';
import { ALLOW_CGROUPS, hostImage, type NestedEngineOptions } from './nested-engine.ts';
import { SSHD, SshServer } from './ssh-server.ts';

/** The packages are downloaded in advance, into a repository of their own, because the server needs no route out. */
const dockerfile = (host: string) => `FROM ${host}
RUN set -eu; apt-get update; apt-get install --yes --no-install-recommends sudo apt-utils; dpkg --purge docker.io docker-cli; \\
    mkdir /packages; cd /packages; apt-get download docker.io docker-cli; apt-ftparchive packages . > Packages; \\
    rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] file:/packages ./' > /etc/apt/sources.list; \\
    useradd --create-home --password '*' deploy; cp -r /root/.ssh /home/deploy; chown -R deploy /home/deploy; \\
    echo 'deploy ALL=NOPASSWD: ALL' > /etc/sudoers.d/deploy
# Docker's init script raises limits, which a container may not do.
RUN echo 'ulimit() { :; }' > /usr/lib/lsb/init-functions.d/99-container
# It would also mount further cgroup v1 hierarchies, after which no other engine on this kernel gets a container's metrics.
RUN echo 'cgroup /sys/fs/cgroup cgroup noauto 0 0' >> /etc/fstab
`;

/** Debian with sshd and without Docker, and a user `deploy` who may use sudo. */
export async function startBareServer(
  stage: Stage,
  { ports = [], ...options }: Pick<NestedEngineOptions, 'ports' | 'network' | 'aliases'>,
) {
  const container = await stage.run({
    ...options,
    image: await stage.image('bare-server', dockerfile(await hostImage(stage))),
    privileged: true,
    ports: [22, ...ports],
    tmpfs: { '/var/lib/docker': 'exec,suid,dev' },
    cmd: ['sh', '-euc', `${ALLOW_CGROUPS}\nexec ${SSHD.join(' ')}`],
  });
  return { container, ssh: await SshServer.attach(stage, container) };
}
