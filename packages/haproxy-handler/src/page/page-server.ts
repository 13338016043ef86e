import { readFile, rm } from 'node:fs/promises';
import type { Server, ServerResponse } from 'node:http';
import { extname, join } from 'node:path';
import { http } from '@rollcall/handler';
import type { Log } from '@rollcall/membership';
import { RATES_PATH, type Rates } from '../requests/shared-rates.ts';
import type { JsonPages } from '../stats/pages.ts';

/** The content that HAProxy proxies from its statistics port. */
export interface Pages {
  /** The data that the dashboard displays. It is served as JSON. */
  readonly state: () => unknown;
  /** The status of the app's monitor. It is served as JSON. */
  readonly monitor: () => Promise<unknown>;
  readonly stats?: JsonPages;
  /** Metrics in the Prometheus text format. */
  readonly metrics: () => string;
  /** Request rates, which other balancers fetch. */
  readonly rates: () => Rates;
  /** The responses of some services by URL, which a deploy reads from the socket. It is served as JSON. */
  readonly responses: (services: readonly string[]) => unknown;
}

/** Followed by services, separated by commas. HAProxy must not proxy it, because URLs may contain secrets. */
const RESPONSES_PATH = '/responses/';

/** The dashboard's files, by URL path. */
const FILES: Readonly<Record<string, string>> = {
  '/rollcall': 'index.html',
  '/rollcall/page.js': 'page.js',
  '/rollcall/services.js': 'services.js',
  '/rollcall/elements.js': 'elements.js',
  '/rollcall/filter.js': 'filter.js',
  '/rollcall/app.js': 'app.js',
  '/rollcall/history.js': 'history.js',
  '/rollcall/uplot.js': 'uplot/dist/uPlot.iife.min.js',
  '/rollcall/uplot.css': 'uplot/dist/uPlot.min.css',
  '/rollcall/view.js': 'view.js',
  '/rollcall/page.css': 'page.css',
};
const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
};
/** Members supply some of the dashboard's text, so it may load and run only its own files. */
const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'";

/** A read-only HTTP server behind HAProxy that serves the dashboard and the metrics. */
export class PageServer {
  readonly #server: Server;

  private constructor(directory: string, pages: Pages) {
    this.#server = http.createServer((request, response) => {
      const [path = '/', query] = (request.url ?? '/').split('?');
      respond(path.replace(/(.)\/$/, '$1'), new URLSearchParams(query), response, directory, pages).catch(
        () => response.writeHead(500).end(),
      );
    });
  }

  /**
   * If the socket cannot be opened, HAProxy's own statistics page and metrics still work.
   *
   * @param directory the directory that contains the dashboard's files
   */
  static async listen(path: string, directory: string, pages: Pages, log: Log): Promise<PageServer> {
    const page = new PageServer(directory, pages);
    // Remove the socket that a previous handler left behind.
    await rm(path, { force: true });
    page.#server.on('error', (error) =>
      log.error({ err: error }, 'cannot serve the dashboard and the per-service metrics'),
    );
    page.#server.listen(path);
    return page;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}

async function respond(
  path: string,
  query: URLSearchParams,
  response: ServerResponse,
  directory: string,
  pages: Pages,
): Promise<void> {
  response.setHeader('cache-control', 'no-store');
  response.setHeader('x-content-type-options', 'nosniff');
  response.setHeader('content-security-policy', POLICY);
  const [file, stats] = [FILES[path], pages.stats?.get(path)];
  if (stats) return end(response, 'application/json', JSON.stringify(await stats(query)));
  if (path === '/rollcall/state') return end(response, 'application/json', JSON.stringify(pages.state()));
  if (path === '/rollcall/monitor')
    return end(response, 'application/json', JSON.stringify(await pages.monitor()));
  if (path === '/metrics/rollcall') return end(response, 'text/plain; version=0.0.4', pages.metrics());
  if (path === RATES_PATH) return end(response, 'application/json', JSON.stringify(pages.rates()));
  if (path.startsWith(RESPONSES_PATH)) {
    const services = path.slice(RESPONSES_PATH.length).split(',');
    return end(response, 'application/json', JSON.stringify(pages.responses(services)));
  }
  const text = file && (await readFile(join(directory, file), 'utf8').catch(() => undefined));
  if (file && text !== undefined) return end(response, TYPES[extname(file)] ?? 'text/plain', text);
  response.statusCode = 404;
  end(response, 'text/plain', 'Not found. The dashboard is at /rollcall.\n');
}

function end(response: ServerResponse, type: string, text: string): void {
  response.setHeader('content-type', type);
  response.end(text);
}
