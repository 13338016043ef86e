import type { ClientRequest, IncomingMessage } from 'node:http';

/**
 * Makes a connection that breaks during a response fail both the request and the response.
 *
 * docker-modem waits for a JSON response's end or the request's error, and Node may emit neither. Node also ends a
 * response without a length, such as an exec's output, as if it were complete.
 */
export function failWithConnection(request: ClientRequest): void {
  request.once('response', (response: IncomingMessage) => {
    request.on('error', (error) => response.destroy(error));
    response.once('error', (error) => request.emit('error', error));
  });
}
