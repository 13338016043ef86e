import { readFileSync } from 'node:fs';
import { type Cluster, type ClusterNode, withPackages } from '@rollcall/testkit';

const DOCKERFILE = `${withPackages(['gunicorn', 'uvicorn', 'curl'])}
COPY --from=rollcall/runtime / /
ENV ROLLCALL_PORT=8000
ENTRYPOINT ["/init"]
`;

const COMMANDS = {
  gunicorn: 'gunicorn --workers 2 --bind :8000 --chdir /app app:app',
  uvicorn: 'uvicorn --host 0.0.0.0 --port 8000 --lifespan off --no-access-log --app-dir /app app:app',
};

export interface PythonNode {
  /** From `pythonImage`. */
  readonly image: string;
  readonly server: keyof typeof COMMANDS;
  /** A Python file that defines `app`: WSGI for gunicorn, ASGI for uvicorn. */
  readonly app: URL;
  readonly env?: Readonly<Record<string, string>>;
}

/** Builds a node's image with gunicorn, uvicorn and curl. @returns its reference */
export const pythonImage = (cluster: Cluster) => cluster.stage.image('python', DOCKERFILE);

/** Starts a node. Unless `env` overrides them, its service is NAME and its route is NAME.test. */
export function startPython(
  cluster: Cluster,
  name: string,
  { image, server, app, env }: PythonNode,
): Promise<ClusterNode> {
  return cluster.web(name, {
    image,
    files: { '/app/app.py': readFileSync(app, 'utf8') },
    env: {
      ROLLCALL_COMMAND: COMMANDS[server],
      ROLLCALL_SERVICE: name,
      ROLLCALL_ROUTE: `${name}.test`,
      ...env,
    },
  });
}
