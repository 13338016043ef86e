import { BUFFER_DIRECTORY, BUFFERED_SOCKET, NGINX_PID_FILE, NGINX_SOCKET } from '../paths.ts';

/** nginx creates a directory for each of these modules, used or not. */
const MODULES = ['client_body', 'proxy', 'fastcgi', 'scgi', 'uwsgi'];
/** nginx would hide these response headers, and act on the second group. */
const REPLACED_HEADERS = ['Date', 'Server', 'X-Pad', 'X-Accel-Buffering'];
const COMMAND_HEADERS = ['X-Accel-Redirect', 'X-Accel-Expires', 'X-Accel-Limit-Rate', 'X-Accel-Charset'];

/** A request takes two, and each backend of the second hop admits 1,000 requests. */
const CONNECTIONS = 10_240;
/** Each connection may have a temporary file. */
const OPEN_FILES = 2 * CONNECTIONS;

/**
 * Configures nginx to do nothing but buffer. HAProxy is on both sides of it, and handles routes, timeouts and retries.
 *
 * @param headerBytes the most that HAProxy can send as the headers of one message
 * @param openFilesMax the hard limit. If nginx requests more, it keeps the soft limit, which is 1,024 on Docker 29.
 */
export function nginxConfiguration(
  headerBytes: number,
  uid: number | undefined,
  openFilesMax: number,
): string {
  return `daemon off;
${uid === 0 ? 'user root;' : ''}
pid ${NGINX_PID_FILE};
# HAProxy logs failed requests.
error_log stderr crit;
worker_rlimit_nofile ${Math.min(OPEN_FILES, openFilesMax)};

events {
  worker_connections ${CONNECTIONS};
}

http {
  access_log off;
  server_tokens off;
  ${MODULES.map((name) => `${name}_temp_path ${BUFFER_DIRECTORY}/${uid}-${name};`).join('\n  ')}

  ignore_invalid_headers off;
  large_client_header_buffers 4 ${headerBytes};
  client_body_buffer_size 64k;
  client_max_body_size 1g;
  proxy_buffer_size ${headerBytes};
  proxy_buffers 4 ${headerBytes};
  proxy_max_temp_file_size 1024m;
  postpone_output 0;
  sendfile on;

  # An idle connection could be closing just as HAProxy sends a request on it.
  keepalive_timeout 0;
  client_body_timeout 24d;
  send_timeout 24d;
  proxy_send_timeout 24d;
  proxy_read_timeout 24d;

  proxy_http_version 1.1;
  proxy_set_header Host $http_host;
  proxy_redirect off;
  proxy_ignore_headers ${COMMAND_HEADERS.join(' ')};
  ${[...REPLACED_HEADERS, ...COMMAND_HEADERS].map((name) => `proxy_pass_header ${name};`).join('\n  ')}

  server {
    listen unix:${NGINX_SOCKET} backlog=4096;
    location / {
      proxy_pass http://unix:${BUFFERED_SOCKET};
    }
  }
}
`;
}
