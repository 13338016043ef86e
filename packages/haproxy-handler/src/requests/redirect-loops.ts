const NOTICE = /^redirect-loop ([a-z0-9._-]{1,253})$/;
/** A browser follows about 20 redirects, whereas a scanner that forges X-Forwarded-Proto sends one request. */
const REDIRECTS_MIN = 5;
const WINDOW_MS = 300_000;
const NOTICES_MAX = 100;

/** Returns the host of a line from redirect-loops.lua, or undefined for any other line. */
export function parseRedirectLoop(line: string): string | undefined {
  return NOTICE.exec(line)?.[1];
}

/** Notices when a proxy's visitors are redirected to HTTPS again and again. */
export class RedirectLoops {
  readonly #now: () => number;
  #notices: readonly { readonly host: string; readonly at: number }[] = [];

  constructor(now: () => number) {
    this.#now = now;
  }

  add(host: string): void {
    this.#notices = [{ host, at: this.#now() }, ...this.#notices].slice(0, NOTICES_MAX);
  }

  /** Describes the latest loop. Any client can cause this text, so it suggests no address to trust. */
  get problem(): string | undefined {
    const since = this.#now() - WINDOW_MS;
    const hosts = this.#notices.filter(({ at }) => at > since).map(({ host }) => host);
    const host = hosts.find((one) => hosts.filter((other) => other === one).length >= REDIRECTS_MIN);
    if (host === undefined) return undefined;
    return (
      `${host} seems to be in a redirect loop, because a CDN or proxy forwards its HTTPS requests over HTTP. ` +
      'Have it connect over HTTPS (at Cloudflare, the SSL mode "Full (strict)"), or add it to ROLLCALL_TRUSTED_PROXIES'
    );
  }
}
