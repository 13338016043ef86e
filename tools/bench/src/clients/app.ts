import { type Cluster, type Stage, withPackages } from '@rollcall/testkit';

const SOURCE = `import time

MEGABYTE = bytes(1_000_000)

def events():
    for _ in range(3):
        time.sleep(0.25)
        yield b"data: %f\\n\\n" % (time.time() * 1000)

def app(environ, respond):
    if environ["PATH_INFO"] == "/events":
        respond("200 OK", [("Content-Type", "text/event-stream"), ("X-Accel-Buffering", "no")])
        return events()
    while environ["wsgi.input"].read(65536):
        pass
    megabytes = int(environ["QUERY_STRING"] or 0)
    respond("200 OK", [("Content-Length", str(megabytes * len(MEGABYTE)))])
    return [MEGABYTE] * megabytes
`;

/** The balancer's tests install the same packages, so the smoke test reuses their layer. */
export const appImage = (stage: Stage) =>
  stage.image('python', withPackages(['gunicorn', 'uvicorn', 'curl']));

/** Starts gunicorn with two workers. `/?N` reads the body and responds with N MB; `/events` sends its clock three times. */
export function startApp({ stage, network }: Cluster, image: string, name: string) {
  const cmd = ['gunicorn', '--workers', '2', '--bind', ':80', '--chdir', '/app', 'app:app'];
  return stage.run({ image, cmd, files: { '/app/app.py': SOURCE }, network, aliases: [name], user: '0' });
}
