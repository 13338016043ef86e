import { randomBytes } from 'node:crypto';
import { dirname } from 'node:path';
import {
  AcmeIssuer,
  CertificateManager,
  CustomDirectory,
  coversHost,
  DNS_PORT,
  type DnsChallenge,
  DnsChallengeServer,
  deriveIdentity,
  FileStorage,
  type HostRecord,
  type Identity,
  isInternalName,
  isLocalhost,
  isWildcard,
  LETS_ENCRYPT,
  LETS_ENCRYPT_STAGING,
  LocalIssuer,
  PEER_PORT,
  Peers,
  precheckDns,
  precheckHttp,
} from '@rollcall/certificates';
import type { ConfigOf } from '@rollcall/handler';
import type { Log, Route, View } from '@rollcall/membership';
import { writeIfChanged } from '@rollcall/templating/files';
import type { Haproxy } from '../haproxy/haproxy.ts';
import type { Lock } from '../lock.ts';
import { otherBalancers } from '../other-balancers.ts';
import * as paths from '../paths.ts';
import { HTTPS_PORT } from '../ports.ts';
import { hostsToServe } from './hosts.ts';
import { RetiredAccount } from './retired-account.ts';
import { PLACEHOLDER_HOST, ServedCertificates } from './served-certificates.ts';
import type { HttpsStatus } from './status.ts';
import type { httpsVariables } from './variables.ts';
import { isOnVolume } from './volume.ts';

const TICK_MS = 1_000;
const CUSTOM_RELOAD_MS = 5_000;
const NEEDS_DNS =
  'a wildcard certificate needs the DNS-01 challenge: set ROLLCALL_ACME_DNS=on, or mount a custom certificate';
const NEEDS_VOLUME = `only untrusted staging certificates are ordered, because ${dirname(paths.CERTIFICATE_STORE)} is not on a volume`;
const SAME_SECRET = 'ROLLCALL_HTTPS_OLD_SECRET is ignored because it is still the current secret';

export interface HttpsOptions {
  readonly config: ConfigOf<typeof httpsVariables>;
  /** The name of this balancer. */
  readonly self: string;
  readonly haproxy: Pick<Haproxy, 'ask' | 'replaceMap'>;
  /** Held while HAProxy reloads. */
  readonly lock: Lock;
  readonly view: () => View | undefined;
  readonly log: Log;
}

interface Loaded {
  readonly storage: FileStorage;
  readonly records: readonly HostRecord[];
  readonly identity: Identity;
  readonly localIssuer: LocalIssuer;
  readonly server: ServedCertificates;
  readonly custom: CustomDirectory;
  /** Whether the storage outlives the container. */
  readonly isPersistent: boolean;
}

/** Connects `@rollcall/certificates` to the balancer's variables, its routes, the other balancers and HAProxy. */
export class Https {
  /** HAProxy responds to HTTP-01 challenges itself, with the token and this value. */
  readonly thumbprint: string;
  /** The ports that HTTPS occupies, which TCP routes cannot use. */
  readonly ports: readonly number[];
  readonly #options: HttpsOptions;
  readonly #manager: CertificateManager;
  readonly #peers: Peers;
  readonly #custom: CustomDirectory;
  readonly #dns: DnsChallengeServer | undefined;
  readonly #retiredAccount: RetiredAccount | undefined;
  readonly #timers: readonly NodeJS.Timeout[];
  readonly #lacksVolume: boolean;
  #hosts: ReadonlySet<string> = new Set();
  /** The wildcards that cannot get a certificate without the DNS-01 challenge. */
  #unavailable: readonly string[] = [];
  #usesStaging = false;

  /** Writes the files that HAProxy needs to start. Throws `FileError` if it cannot. */
  static async start(options: HttpsOptions): Promise<Https> {
    const { config, haproxy, lock, log } = options;
    const storage = new FileStorage(paths.CERTIFICATE_STORE, log);
    // A retired secret is removed from the volume even if another one is given, so that it can never return.
    const needsStored = !config.httpsSecret || config.httpsOldSecret;
    // The manager reports a storage that cannot be written.
    const stored = needsStored
      ? await storage.secret(config.httpsOldSecret).catch(() => undefined)
      : undefined;
    const identity = deriveIdentity(config.httpsSecret ?? stored ?? randomBytes(32));
    const localIssuer = new LocalIssuer(identity.localCaKey);
    const root = await storage.localRoot(localIssuer).catch(() => localIssuer.createRoot());
    await writeIfChanged(paths.LOCAL_ROOT_FILE, root, { durable: false });
    if (config.clientCa) await writeIfChanged(paths.CLIENT_CA_FILE, config.clientCa, { durable: false });
    const server = new ServedCertificates({
      haproxy,
      lock,
      httpsPort: config.httpsPort,
      paths: {
        certificates: paths.CERTIFICATES,
        list: paths.CERTIFICATE_LIST,
        httpsHosts: paths.HTTPS_HOSTS_FILE,
      },
    });
    await server.prepare(await localIssuer.issue({ host: PLACEHOLDER_HOST }));
    const custom = new CustomDirectory(paths.CUSTOM_CERTIFICATES, log);
    await custom.reload();
    const records = await storage.load();
    const isPersistent = await isOnVolume(paths.CERTIFICATE_STORE);
    return new Https(options, { storage, records, identity, localIssuer, server, custom, isPersistent });
  }

  private constructor(options: HttpsOptions, loaded: Loaded) {
    const { config, self, view, log } = options;
    const { storage, records, identity, localIssuer, server, custom, isPersistent } = loaded;
    const { thumbprint } = identity;
    this.thumbprint = thumbprint;
    this.#options = options;
    this.#custom = custom;
    const hasDomain = (domain: string) => this.#hosts.has(`*.${domain}`);
    this.#dns = config.acmeDns === 'on' ? new DnsChallengeServer({ thumbprint, hasDomain, log }) : undefined;
    this.ports = [HTTPS_PORT, PEER_PORT, ...(this.#dns ? [DNS_PORT] : [])];

    // A container without a volume would order at every start, and Let's Encrypt allows five certificates per week.
    const requested = config.acmeDirectory ?? LETS_ENCRYPT;
    this.#lacksVolume = !isPersistent && requested === LETS_ENCRYPT;
    const ca = { directory: this.#lacksVolume ? LETS_ENCRYPT_STAGING : requested, ca: config.acmeCa };
    const old = config.httpsOldSecret && deriveIdentity(config.httpsOldSecret);
    if (old && old.thumbprint !== thumbprint) {
      const retired = new AcmeIssuer({ ...ca, directory: requested, accountKey: old.accountKey });
      this.#retiredAccount = new RetiredAccount(retired, log);
    }
    const acmeIssuer = new AcmeIssuer({
      ...ca,
      accountKey: identity.accountKey,
      email: config.acmeEmail,
      externalAccount: config.acmeBinding,
      presentDnsChallenge: this.#dns && ((challenge) => this.#presentDnsChallenge(challenge)),
      replacesOtherAccounts: this.#retiredAccount !== undefined,
    });

    this.#manager = new CertificateManager({
      self,
      storage,
      records,
      server,
      localIssuer,
      log,
      now: Date.now,
      customCertificates: () => custom.certificates,
      chooseIssuer: (host) => (this.#usesLocalCa(host) ? localIssuer : acmeIssuer),
      precheck: (host) =>
        isWildcard(host) ? precheckDns(host.slice(2), thumbprint) : precheckHttp(host, thumbprint),
      peers: () => this.#peers.names(),
      broadcast: (record) => void this.#peers.broadcast(record),
    });
    this.#peers = new Peers({
      self,
      key: identity.peerKey,
      log,
      discover: () => view() && otherBalancers(view(), self),
      records: () => this.#manager.records(),
      onRecords: (theirs) => this.#manager.merge(theirs),
      onDnsChallenge: (challenge) => this.#dns?.present(challenge),
    });
    this.#timers = [
      setInterval(() => this.#tick(), TICK_MS),
      setInterval(() => void this.#reloadCustom(), CUSTOM_RELOAD_MS),
    ];
  }

  routesChanged(routes: Iterable<Route>): void {
    this.#hosts = hostsToServe(routes, this.#options.config.httpsHosts);
    this.#updateHosts();
  }

  /** Installs the known certificates without waiting for the next tick. @returns whether HAProxy has them already */
  serveNow(): boolean {
    this.#tick();
    return this.#manager.isApplied;
  }

  viewChanged(): void {
    this.#peers.tick();
  }

  refresh(): void {
    this.#manager.refresh();
    void this.#reloadCustom();
  }

  status(): HttpsStatus {
    const isSameSecret = this.#options.config.httpsOldSecret && !this.#retiredAccount;
    const problems = [
      ...this.#manager.problems(),
      this.#usesStaging && NEEDS_VOLUME,
      isSameSecret ? SAME_SECRET : this.#retiredAccount?.problem,
      ...this.#custom.problems,
    ].filter(Boolean);
    return {
      hosts: [...this.#unavailable.map((host) => ({ host, problem: NEEDS_DNS })), ...this.#manager.status()],
      ...(problems.length > 0 && { problem: problems.join('; ') }),
    };
  }

  close(): void {
    for (const timer of this.#timers) clearInterval(timer);
    this.#manager.close();
    this.#peers.close();
    this.#dns?.close();
    this.#retiredAccount?.close();
  }

  #tick(): void {
    this.#peers.tick();
    this.#manager.tick();
  }

  async #reloadCustom(): Promise<void> {
    const before = this.#custom.certificates;
    await this.#custom.reload();
    if (this.#custom.certificates !== before) this.#updateHosts();
  }

  #updateHosts(): void {
    const customNames = this.#custom.certificates.flatMap(({ names }) => names);
    const hosts = [...this.#hosts];
    const ordered = hosts.filter((host) => !this.#usesLocalCa(host) && !coversHost(customNames, host));
    this.#unavailable = this.#dns ? [] : ordered.filter(isWildcard);
    this.#manager.setHosts(hosts.filter((host) => !this.#unavailable.includes(host)));
    const usesStaging = this.#lacksVolume && ordered.length > this.#unavailable.length;
    if (usesStaging && !this.#usesStaging) this.#options.log.warn({}, NEEDS_VOLUME);
    this.#usesStaging = usesStaging;
  }

  /** The CA may query any balancer. */
  async #presentDnsChallenge(challenge: DnsChallenge): Promise<void> {
    this.#dns?.present(challenge);
    await this.#peers.broadcastDnsChallenge(challenge);
  }

  /** A private CA may issue certificates for internal names, so they only default to the local CA. */
  #usesLocalCa(host: string): boolean {
    const { acmeDirectory = LETS_ENCRYPT } = this.#options.config;
    return (
      isLocalhost(host) ||
      ([LETS_ENCRYPT, LETS_ENCRYPT_STAGING].includes(acmeDirectory) && isInternalName(host))
    );
  }
}
