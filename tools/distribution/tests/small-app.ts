import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { dockerTool, request, Stage, threeFreePorts } from '@rollcall/testkit';
import { randomLetters, removeNamed } from './named.ts';
import { Terminal } from './terminal.ts';

/** A web server for the files in /app, as a user with a home directory. */
export const HTTPD = `FROM scratch
COPY --from=rollcall/runtime /opt/rollcall/bin/busybox /bin/
RUN ["/bin/busybox", "--install", "-s", "/bin"]
RUN mkdir -p /app /data /home/app/.state /tmp && chmod 1777 /tmp && echo home > /app/index.html \\
  && echo app:x:1000:1000::/home/app:/bin/sh > /etc/passwd && echo kept > /home/app/.apprc && chown -R 1000 /app /data /home/app
USER app
WORKDIR /app
EXPOSE 8000
CMD ["httpd", "-f", "-p", "8000"]`;

/** A directory in which a test writes a Compose file, and runs commands. */
export async function openSmallApp(prefix: string) {
  const name = `${prefix}${randomLetters()}`;
  const stage = await Stage.open(prefix);
  const [image, compose, [http, stats]] = await Promise.all([
    stage.image(`${name}-web`, HTTPD),
    dockerTool('docker-compose'),
    threeFreePorts(),
  ]);
  const terminal = await Terminal.withCli(await stage.directory(), {
    DOCKER_CONFIG: dirname(dirname(compose)),
  });
  /** @returns both streams, and a last line such as `exit 0` */
  const rollcall = (line: string) => terminal.run(`rollcall ${line} 2>&1; echo "exit $?"`);
  const write = (file: object, keys = {}) =>
    writeFile(
      join(terminal.directory, 'compose.yaml'),
      JSON.stringify({ name, 'x-rollcall': { http, stats, ...keys }, ...file }),
    );
  return {
    name,
    stage,
    image,
    http,
    terminal,
    rollcall,
    write,
    async get(path: string, host = 'localhost') {
      const response = await request(`http://127.0.0.1:${http}${path}`, { headers: { host } });
      return response.status === 200 ? response.text().trim() : response.status;
    },
    async close() {
      await removeNamed(stage.docker, name);
      await stage.close();
    },
  };
}

export type SmallApp = Awaited<ReturnType<typeof openSmallApp>>;
