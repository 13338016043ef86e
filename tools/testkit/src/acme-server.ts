import type { Cluster } from './cluster/cluster.ts';
import type { TestContainer } from './container.ts';
import { withPackages } from './packages.ts';
import { until } from './until.ts';

const NAME = 'acme.rollcall.test';
const DIRECTORY = '/etc/pebble';
const PORTS = { acme: 14_000, management: 15_000 };

/** The CA rejects every order for this host. */
export const BLOCKED_HOST = 'blocked.rollcall.test';

const CONFIGURATION = {
  listenAddress: `0.0.0.0:${PORTS.acme}`,
  managementListenAddress: `0.0.0.0:${PORTS.management}`,
  certificate: `${DIRECTORY}/own.pem`,
  privateKey: `${DIRECTORY}/own.key`,
  // The ports on which it validates challenges.
  httpPort: 80,
  tlsPort: 443,
  domainBlocklist: [BLOCKED_HOST],
};

/** The external account binding that it can require, as ZeroSSL does. */
export const EXTERNAL_ACCOUNT = { keyId: 'mine', hmacKey: Buffer.alloc(32, 1).toString('base64url') };

interface AcmeServerOptions {
  /** The address of the DNS server that it queries. Default: the network's. */
  readonly dns?: string;
  readonly needsExternalAccount?: boolean;
  /** Accept every challenge, for tests without a balancer. */
  readonly skipsValidation?: boolean;
}

const DOCKERFILE = `${withPackages(['pebble'])}
RUN mkdir -p ${DIRECTORY} && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 3650 \\
  -subj /CN=${NAME} -addext subjectAltName=DNS:${NAME},IP:127.0.0.1 -keyout ${DIRECTORY}/own.key -out ${DIRECTORY}/own.pem
`;

/** Pebble, Let's Encrypt's test CA, running in the cluster's network. */
export class AcmeServer {
  readonly #container: TestContainer;
  /** The certificate of its ACME endpoint, in PEM. */
  readonly ca: string;
  /** The variables that make a balancer use this CA. */
  readonly variables: Readonly<Record<string, string>>;

  private constructor(
    container: TestContainer,
    certificate: string,
    { needsExternalAccount }: AcmeServerOptions,
  ) {
    this.#container = container;
    this.ca = certificate;
    this.variables = {
      ROLLCALL_HTTPS: 'on',
      ROLLCALL_ACME_DIRECTORY: `https://${NAME}:${PORTS.acme}/dir`,
      ROLLCALL_ACME_CA: certificate,
      ROLLCALL_ACME_EMAIL: 'tests@rollcall.test',
      ...(needsExternalAccount && {
        ROLLCALL_ACME_EAB: `${EXTERNAL_ACCOUNT.keyId}:${EXTERNAL_ACCOUNT.hmacKey}`,
      }),
    };
  }

  static async start(
    { stage, network }: Pick<Cluster, 'stage' | 'network'>,
    options: AcmeServerOptions = {},
  ): Promise<AcmeServer> {
    const { dns, needsExternalAccount = false, skipsValidation } = options;
    const pebble = {
      ...CONFIGURATION,
      externalAccountBindingRequired: needsExternalAccount,
      externalAccountMACKeys: { [EXTERNAL_ACCOUNT.keyId]: EXTERNAL_ACCOUNT.hmacKey },
    };
    const container = await stage.run({
      image: await stage.image('acme', DOCKERFILE),
      network,
      aliases: [NAME],
      ports: [PORTS.acme],
      cmd: ['pebble', '-config', `${DIRECTORY}/config.json`, ...(dns ? ['-dnsserver', `${dns}:53`] : [])],
      files: { [`${DIRECTORY}/config.json`]: JSON.stringify({ pebble }) },
      // It validates without delay, and rejects one nonce in five.
      env: {
        PEBBLE_VA_NOSLEEP: '1',
        PEBBLE_WFE_NONCEREJECT: '20',
        ...(skipsValidation && { PEBBLE_VA_ALWAYS_VALID: '1' }),
      },
    });
    await until('Pebble to listen', async () =>
      (await container.logs()).includes('ACME directory available'),
    );
    return new AcmeServer(container, (await container.readFile(`${DIRECTORY}/own.pem`)) ?? '', options);
  }

  /** Its port on 127.0.0.1. */
  get port(): number {
    return this.#container.port(PORTS.acme);
  }

  async stop(): Promise<void> {
    await this.#container.kill();
  }

  /** Makes every request wait until `unpause`. */
  async pause(): Promise<void> {
    await this.#container.pause();
  }

  async unpause(): Promise<void> {
    await this.#container.unpause();
  }

  /** The output of `openssl s_client` for an HTTP/3 connection from this container. */
  async connectByQuic(host: string): Promise<string> {
    const options = ['-quic', '-alpn', 'h3', '-connect', `${host}:443`, '-servername', host];
    // It exits at the end of its input.
    return (await this.#container.exec(['openssl', 's_client', ...options])).stdout;
  }

  async log(): Promise<string> {
    return await this.#container.logs();
  }
}
