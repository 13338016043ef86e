import { isDeepStrictEqual } from 'node:util';
import type { CustomCertificate } from './custom/parse.ts';
import { describeError } from './errors.ts';
import { coversHost } from './names.ts';
import type { HostRecord } from './record.ts';
import { RecordCache, type RecordCacheOptions } from './record-cache.ts';
import { Renewer, type RenewerOptions } from './renewer.ts';
import {
  isValid,
  listCandidates,
  listSecureHosts,
  listServed,
  lookUp,
  type Selection,
  type ServedCertificate,
  selectCertificates,
} from './selection.ts';
import { describeHost, type HostStatus } from './status.ts';
import { MINUTE } from './time.ts';

/** How long a certificate that the TLS server rejected is left out before it is offered again. */
const REJECTION_MS = MINUTE;

/** The program that terminates TLS. */
export interface TlsServer {
  /**
   * Makes the server present exactly these certificates, without interrupting any host that stays. It is called every
   * second, never concurrently, and must be cheap when nothing has changed.
   *
   * @param secureHosts the hosts and wildcards whose HTTP requests can be redirected to HTTPS
   * @returns the reason for each certificate that the server rejects, by PEM. If there is any, the server must keep
   *   what it served before; the next call offers the next best certificates. Undefined if the server is not running.
   */
  serve(
    certificates: readonly ServedCertificate[],
    secureHosts: readonly string[],
  ): Promise<ReadonlyMap<string, string> | undefined>;
}

export interface CertificateManagerOptions extends RenewerOptions, RecordCacheOptions {
  readonly server: TlsServer;
  /** Nothing is ordered for the hosts that these cover. */
  readonly customCertificates: () => readonly CustomCertificate[];
}

/** Keeps a certificate for every host and has the TLS server present it. One host's failure never affects another. */
export class CertificateManager {
  readonly #options: CertificateManagerOptions;
  readonly #records: RecordCache;
  readonly #renewer: Renewer;
  readonly #closed = new AbortController();
  /** The hosts that need a certificate, and since when. */
  #wanted: ReadonlyMap<string, number> = new Map();
  /** The wanted hosts as of the last selection that the server accepted. */
  #appliedFor: ReadonlyMap<string, number> | undefined;
  readonly #busy = new Set<string>();
  /** What the server has last accepted. */
  #served: Selection = new Map();
  readonly #rejected = new Map<string, { names: readonly string[]; why: string; at: number }>();
  #unused: ReadonlySet<CustomCertificate> = new Set();
  #isServing = false;
  #serverProblem: string | undefined;
  #loggedProblems = '';

  constructor(options: CertificateManagerOptions) {
    this.#options = options;
    this.#records = new RecordCache(options);
    this.#renewer = new Renewer(options, this.#records, this.#closed.signal);
  }

  setHosts(hosts: Iterable<string>): void {
    const now = this.#options.now();
    const wanted = new Map([...hosts].map((host) => [host, this.#wanted.get(host) ?? now]));
    if (!isDeepStrictEqual(wanted, this.#wanted)) this.#wanted = wanted;
  }

  /** Whether the server has accepted a selection of certificates since the hosts last changed. */
  get isApplied(): boolean {
    return this.#appliedFor === this.#wanted;
  }

  /** Starts whatever is due. Call it every second. */
  tick(): void {
    const { log } = this.#options;
    const isCustom = this.#customCoverage();
    for (const [host, wantedSince] of this.#wanted) {
      if (this.#busy.has(host) || isCustom(host)) continue;
      this.#busy.add(host);
      void this.#renewer
        .maintain(host, wantedSince)
        .catch((error) => log.error({ host, err: error }, 'could not maintain the certificate'))
        .finally(() => this.#busy.delete(host));
    }
    void this.#serve();
    const problems = this.problems().join('; ');
    if (problems !== '' && problems !== this.#loggedProblems) log.warn({}, problems);
    this.#loggedProblems = problems;
  }

  /** Repeats all checks, and retries failed orders as soon as the CA's rate limits allow. */
  refresh(): void {
    this.#renewer.refresh();
  }

  records(): Iterable<HostRecord> {
    return this.#records.values();
  }

  /** Merges the newer parts of a peer's records. */
  merge(records: readonly HostRecord[]): void {
    for (const record of records) this.#records.merge(record);
  }

  /** The problems that are not specific to one host. */
  problems(): string[] {
    const [error] = [...this.#wanted.keys()].flatMap((host) => this.#records.storageError(host) ?? []);
    return [
      ...(error === undefined ? [] : [`certificates cannot be stored: ${error}`]),
      ...(this.#serverProblem === undefined ? [] : [this.#serverProblem]),
    ];
  }

  /** Describes what is actually served for each host. */
  status(): HostStatus[] {
    const { chooseIssuer, localIssuer } = this.#options;
    const isCustom = this.#customCoverage();
    return [...this.#wanted.keys()].sort().map((host) => {
      const issuer = chooseIssuer(host);
      const record = isCustom(host) || issuer === localIssuer ? undefined : this.#records.get(host);
      const certificate = record?.certificate;
      const facts = {
        host,
        served: lookUp(this.#served, host),
        record,
        isOutdated: certificate?.authority === issuer.name && !issuer.isCurrent(certificate),
        precheckProblem: this.#renewer.precheckProblem(host),
        rejection: [...this.#rejected.values()].find(({ names }) => coversHost(names, host))?.why,
      };
      return describeHost(facts, this.#options.now());
    });
  }

  /** Aborts running orders. They are resumed after the next start, or by a peer. */
  close(): void {
    this.#closed.abort();
  }

  /** An invalid custom certificate prevents orders too, unless the host is served with a CA's certificate instead. */
  #customCoverage(): (host: string) => boolean {
    const now = this.#options.now();
    const all = this.#options.customCertificates();
    const names = all.flatMap((each) => each.names);
    const validNames = all.filter((each) => isValid(each, now)).flatMap((each) => each.names);
    const hasAutomatic = (host: string) =>
      lookUp(this.#served, host).some(({ source }) => source !== 'custom' && source !== 'local');
    return (host) => coversHost(names, host) && (coversHost(validNames, host) || !hasAutomatic(host));
  }

  async #serve(): Promise<void> {
    if (this.#isServing) return;
    this.#isServing = true;
    try {
      await this.#applySelection();
      this.#serverProblem = undefined;
    } catch (error) {
      this.#serverProblem = describeError(error);
    } finally {
      this.#isServing = false;
    }
  }

  async #applySelection(): Promise<void> {
    const { server, customCertificates, log } = this.#options;
    const now = this.#options.now();
    const custom = customCertificates();
    const candidates = listCandidates(this.#records.values(), custom).filter(({ pem }) => {
      const rejection = this.#rejected.get(pem);
      return !rejection || Math.abs(now - rejection.at) >= REJECTION_MS;
    });
    const selection = selectCertificates(candidates, now);
    const served = listServed(selection);
    const wanted = this.#wanted;
    const rejections = await server.serve(served, listSecureHosts(selection, wanted.keys(), now));
    if (!rejections) return;
    for (const { pem, names } of served) {
      const reason = rejections.get(pem);
      if (reason === undefined) continue;
      const why = `${custom.find((each) => each.pem === pem)?.path ?? 'the certificate'} was rejected: ${reason}`;
      if (!this.#rejected.has(pem)) log.warn({ names }, why);
      this.#rejected.set(pem, { names, why, at: now });
    }
    if (rejections.size > 0) return;
    for (const [pem, { at }] of this.#rejected)
      if (Math.abs(now - at) >= REJECTION_MS) this.#rejected.delete(pem);
    this.#served = selection;
    this.#appliedFor = wanted;
    const unused = custom.filter(
      ({ pem }) => !this.#rejected.has(pem) && !served.some((each) => each.pem === pem),
    );
    for (const { path } of unused.filter((each) => !this.#unused.has(each))) {
      log.info({ file: path }, 'skipped a custom certificate: all its names have a newer or valid one');
    }
    this.#unused = new Set(unused);
  }
}
