import type { Docker } from '@rollcall/docker';

/**
 * Calls the Engine API with a query. dockerode drops the options of `df`, `pruneBuilder` and an image's `inspect`.
 *
 * @param settings further options of docker-modem's `dial`
 * @throws Error as dockerode does, with the response's status
 */
export async function callApi<T>(
  docker: Docker,
  method: string,
  path: string,
  query: object,
  settings: object = {},
): Promise<T> {
  const request = { method, path: `${path}?`, options: query, statusCodes: { 200: true }, ...settings };
  return await new Promise((resolve, reject) => {
    docker.modem.dial(request, (error, body) => (error ? reject(error) : resolve(body as T)));
  });
}
