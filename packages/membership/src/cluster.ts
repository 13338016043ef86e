import { EventEmitter } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { Agent } from './agent.ts';
import { DEFAULT_GOSSIP_PORT } from './agent-config.ts';
import { agentName, nodeNameOf } from './agent-name.ts';
import { Answerer } from './answerer.ts';
import { ask, type SendQuery } from './ask.ts';
import type { DirectQuery } from './direct-query.ts';
import { discloseDetails } from './disclosure.ts';
import { endpointOf, ipLiteral } from './endpoint.ts';
import { closedError, messageOf } from './errors.ts';
import { type Farewell, sayFarewell } from './farewell.ts';
import { Joiner } from './joiner.ts';
import { KeyMismatch } from './key-mismatch.ts';
import { untilOthersKnow } from './leave.ts';
import type { Log } from './log.ts';
import { MemberDetails } from './member-details.ts';
import { type Change, diffViews } from './member-diff.ts';
import { OneAtATime } from './one-at-a-time.ts';
import { identityPortFor } from './ports.ts';
import type { Queries } from './query.ts';
import { type IsReachable, isReachable } from './reachable.ts';
import { RefreshSchedule, SLOW_POLL_INTERVAL_MS } from './refresh-schedule.ts';
import { parseSeed, resolveSeeds } from './seeds.ts';
import type { RpcOptions } from './serf-client.ts';
import { TagReconciler } from './tag-reconciler.ts';
import { encodeTags, type Tags } from './tags.ts';
import { type View, ViewReader } from './view.ts';
import type { MemberRecord } from './wire.ts';

const RESOLVE_TIMEOUT_MS = 1_000;
/** How long the result of a reachability probe stays valid. */
const REACHABLE_FOR_MS = 1_000;
/** How long to wait for a new agent to join before publishing its member list anyway. */
const JOIN_TIMEOUT_MS = 5_000;
/** An event may be lost, so the members are polled, too. */
const POLL_INTERVAL_MS = 2_000;
const FAREWELL_POLL_MS = 5;
/** The agent responds within a few ms, unless it is restarting. */
const DISCLOSE_TIMEOUT_MS = 200;

export interface ClusterOptions {
  /** This node's name. */
  node: string;
  /** The name of its agent, as in the agent's configuration: see `agentName`. Default: the node's. */
  agentName?: string;
  rpc: RpcOptions;
  /**
   * Nodes to join, as `host`, `host:port` or `[IPv6]:port`. A DNS name may resolve to any number of nodes.
   */
  seeds: readonly string[];
  /** The port for seeds that do not specify one. Default: 7946. */
  gossipPort?: number;
  /**
   * Checks whether a node can be joined. Default: a TCP probe from this process, which shares the agent's
   * network.
   */
  isReachable?: IsReachable;
  /**
   * Whether to follow the agent's events, which updates the view within milliseconds. Default: true. If
   * false, members are polled every 10 s, which costs almost nothing and suits hosts with many nodes. The
   * node's own changes and its join appear immediately in both modes.
   */
  followsEvents?: boolean;
  /** The agent's gossip key, which also encrypts service settings on their way to the balancers. */
  gossipKey?: string | undefined;
  log: Log;
}

/**
 * Tracks the cluster's members through the local Serf agent, and manages this node's membership. It can be
 * opened before the agent runs, and recovers if the agent restarts or loses all other members.
 *
 * It emits `view` with the view and its changes, starting after the first join attempt, and `problem` when
 * the result of `problem()` changes.
 */
export class Cluster extends EventEmitter<{ view: [View, readonly Change[]]; problem: [] }> {
  readonly queries: Queries;
  readonly #log: Log;
  /** The name of this node's agent. */
  readonly #self: string;
  readonly #agent: Agent;
  readonly #tags: TagReconciler;
  readonly #joiner: Joiner;
  readonly #answerer: Answerer;
  readonly #isReachable: IsReachable;
  readonly #schedule: RefreshSchedule;
  readonly #reader = new ViewReader();
  readonly #details: MemberDetails;
  readonly #gossipKey: string | undefined;
  /** Shares one request to the agent among all clients that ask for details at the same time. */
  readonly #latestRecords = new OneAtATime(() => this.#agent.members().catch(() => this.#records));
  readonly #firstJoins = new OneAtATime(() => this.#joinFirst());
  #records: readonly MemberRecord[] = [];
  #view: View | undefined;
  #problem: string | undefined;
  /** Members are not published before the first join attempt, because a new agent knows no other nodes. */
  #hasTriedToJoin = false;
  /** A generation counter for the agent connection, used to discard results from a previous one. */
  #connection = 0;
  #closed = false;
  /**
   * Agent names and instance IDs of nodes that announced their departure, kept until Serf lists them as
   * `left`.
   */
  readonly #departed = new Map<string, string>();
  /** The service of this node, if it has an app. */
  #service: string | undefined;
  #isBalancer = false;

  /**
   * Returns immediately and connects in the background. Tags set right after this call are applied before the
   * first join attempt, so other nodes never see this one without tags. Throws `SEED_INVALID`.
   */
  static open(options: ClusterOptions): Cluster {
    return new Cluster(options);
  }

  private constructor(options: ClusterOptions) {
    super();
    const { rpc, log, gossipPort = DEFAULT_GOSSIP_PORT, followsEvents = true } = options;
    const self = options.agentName ?? options.node;
    const seeds = options.seeds.map((seed) => parseSeed(seed, gossipPort));
    this.#log = log;
    this.#self = self;
    this.#gossipKey = options.gossipKey;
    this.#isReachable = options.isReachable ?? isReachable;
    this.#answerer = new Answerer(log);
    this.#schedule = new RefreshSchedule({
      pollIntervalMs: followsEvents ? POLL_INTERVAL_MS : SLOW_POLL_INTERVAL_MS,
      refresh: () => this.#readMembers(),
      onError: (error) => this.#logUnlessClosed(error, 'cannot refresh the member list'),
    });
    // A backend only compares its own service's routes.
    this.#details = new MemberDetails({
      isNeeded: ({ service }) => followsEvents || service === this.#service,
      onLate: () => this.#schedule.refreshSoon(),
      gossipKey: options.gossipKey,
      needsSettings: () => this.#isBalancer,
    });
    this.#tags = new TagReconciler({
      apply: (tags, deleted) => this.#agent.tags(tags, deleted),
      refresh: () => this.refresh(),
      log,
    });
    const keyMismatch = new KeyMismatch(log);
    this.#joiner = new Joiner({
      node: self,
      seeds: options.seeds,
      resolveSeeds: () => resolveSeeds(seeds, RESOLVE_TIMEOUT_MS),
      isReachable: this.#isReachable,
      join: (addresses) => this.#agent.join(addresses),
      refresh: () => this.#schedule.refreshNow(),
      keyMismatch,
      onProblem: (problem) => {
        this.#problem = problem;
        this.emit('problem');
      },
      log,
    });
    this.#joiner.prepare();
    this.#agent = new Agent({
      rpc,
      log,
      onConnected: () => void this.#join(),
      onDisconnected: () => {
        this.#connection += 1;
        this.#hasTriedToJoin = false;
      },
      ...(followsEvents && { onMemberEvent: () => this.#schedule.refreshSoon() }),
      onLogLine: (line) => keyMismatch.noticeLine(line),
      onQuery: (query, respond) => {
        this.#schedule.refreshSoon();
        void this.#answerer.deliver(query, respond);
      },
    });
    const send: SendQuery = (query, signal, onRecord) => this.#agent.query(query, signal, onRecord);
    this.queries = {
      ask: (query, payload, how) => ask({ self, send, log, records: this.#records }, query, payload, how),
      answer: (query, handler) => this.#answerer.answer(query, handler),
    };
  }

  /**
   * The latest view, or undefined before the first refresh. It is retained while the agent is down or
   * rejoining.
   */
  view(): View | undefined {
    return this.#view;
  }

  /** Returns a message for users if a gossip key mismatch keeps this node from joining. */
  problem(): string | undefined {
    return this.#problem;
  }

  /**
   * Reads the member list now. Resolves after a refresh that began no earlier than this call has emitted any
   * changes, which may require waiting for the agent. Never rejects, because the next refresh makes up for a
   * failed one.
   */
  async refresh(): Promise<void> {
    try {
      await this.#schedule.refreshNow();
    } catch (error) {
      this.#logUnlessClosed(error, 'cannot refresh the member list');
    }
  }

  /**
   * Sets the tags that the agent announces, and reapplies them if it restarts. Resolves after a few ms, when
   * the agent's own record shows these tags or those of a later call. Other nodes see them within 200 ms, or
   * sooner with `spread`. Throws `TAGS_INVALID`, `TAGS_TOO_LONG`, `ROOM_CLOSED`, or `RPC_REFUSED` if the
   * agent rejects them.
   */
  async setTags(tags: Tags): Promise<void> {
    const raw = encodeTags(tags);
    if (this.#closed) throw closedError();
    this.#service = 'service' in tags ? tags.service : undefined;
    this.#isBalancer = tags.role === 'balancer';
    await this.#tags.set(raw);
  }

  /** Returns the form of this node's details that the client at `address` may see. Never rejects. */
  async disclose(details: string, address: string): Promise<string> {
    // The last poll can be seconds old, and a balancer asks as soon as it has joined.
    const timeout = pause(DISCLOSE_TIMEOUT_MS, this.#records, { ref: false });
    const members = await Promise.race([this.#latestRecords.run(), timeout]);
    return discloseDetails(details, address, members, this.#gossipKey);
  }

  /**
   * Syncs state directly with these members as soon as the agent has the latest tags. They see the tags after
   * 12 ms (measured: 7-19), compared with 130 ms (71-202) through gossip. Never rejects, because gossip is
   * the fallback.
   */
  async spread(names: readonly string[]): Promise<void> {
    const wanted = this.#records.filter(
      (record) => record.Status === 'alive' && names.includes(nodeNameOf(record)),
    );
    const addresses = wanted.map(endpointOf).filter((address) => address !== undefined);
    await Promise.all(addresses.map((address) => this.#exchangeStates(address)));
  }

  /**
   * Call this when the agent is signaled to leave. Resolves when other members know that it has left, which
   * is long before it exits, or when `signal` aborts. Rejects if the agent fails in the meantime.
   */
  async left(signal: AbortSignal): Promise<void> {
    // A leaving agent logs a warning for every join attempt.
    this.#joiner.close();
    const isOver = new AbortController();
    const gossiped = untilOthersKnow(
      this.#self,
      () => this.#agent.members(),
      AbortSignal.any([signal, isOver.signal]),
    );
    const told = this.#tellBalancers().then((isTold) => (isTold ? undefined : gossiped));
    await Promise.race([gossiped, told]).finally(() => isOver.abort());
  }

  /**
   * Handles another node's departure notice. Its agent may have exited, so this node broadcasts the leave for
   * it.
   *
   * @param address the source address of the notice, which must be the departing node's
   * @returns whether the notice was accepted
   */
  async takeFarewell({ name, boot }: Farewell, address: string): Promise<boolean> {
    const agent = agentName(name, boot);
    if (this.#closed || !isAt(this.#records, agent, address)) return false;
    this.#departed.set(agent, boot);
    await Promise.race([this.#agent.forceLeave(agent), this.#untilNotAlive(agent)]);
    this.#schedule.refreshSoon();
    return true;
  }

  /** Answers a query that has reached the identity server from this address: see `IdentityServer.onQuery`. */
  async takeQuery(query: DirectQuery, address: string): Promise<Uint8Array | undefined> {
    if (this.#closed || query.to !== this.#self) return undefined;
    // Without its agent, a balancer would confirm a drain and never see the tags that keep it in force.
    const records = await this.#agent.members().catch(() => []);
    const alive = records.filter(({ Status }) => Status === 'alive');
    return await this.#answerer.answerDirect(query, (agent) => isAt(alive, agent, address));
  }

  async #untilNotAlive(agent: string): Promise<void> {
    for (;;) {
      const record = (await this.#agent.members()).find(({ Name }) => Name === agent);
      if (record?.Status !== 'alive') return;
      await pause(FAREWELL_POLL_MS, undefined, { ref: false });
    }
  }

  /** @returns whether at least one balancer relays the departure */
  async #tellBalancers(): Promise<boolean> {
    const own = this.#records.find(({ Name }) => Name === this.#self);
    const balancers = this.#records.filter(
      ({ Status, Tags }) => Status === 'alive' && Tags['role'] === 'balancer',
    );
    if (!own) return false;
    const farewell = { name: nodeNameOf(own), boot: own.Tags['boot'] ?? '' };
    // Wait until the agent is leaving. While it is alive, it would refute the relayed leave.
    await this.#untilNotAlive(this.#self);
    const responses = balancers.map(async ({ Addr, Port, Name }) => {
      const address = ipLiteral(Addr);
      if (address === undefined || Name === this.#self) return false;
      return await sayFarewell(farewell, { address, port: identityPortFor(Port) });
    });
    return (await Promise.all(responses)).includes(true);
  }

  /**
   * Closes all connections, but leaves the agent in the cluster. Pending calls reject with `ROOM_CLOSED`.
   * Resolves when the agent has closed its side, or after `limitMs` (default: 1,000).
   */
  async close(limitMs?: number): Promise<void> {
    this.#closed = true;
    this.#schedule.close();
    this.#joiner.close();
    this.#tags.close(closedError());
    await this.#agent.close(limitMs);
  }

  async #exchangeStates(address: string): Promise<void> {
    try {
      const startedAt = performance.now();
      // Probe first, because joining an unresponsive address would delay all other joins.
      const [wasReachable] = await Promise.all([this.#isReachable(address), this.#tags.settled()]);
      // The probe is stale if the agent was down for a while.
      const isOutdated = performance.now() - startedAt > REACHABLE_FOR_MS;
      if (isOutdated ? await this.#isReachable(address) : wasReachable) await this.#agent.join([address]);
    } catch (error) {
      this.#log.debug({ address, reason: messageOf(error) }, 'cannot synchronize state; relying on gossip');
    }
  }

  async #join(): Promise<void> {
    const connection = this.#connection;
    const hasRead = await this.#firstJoins.run().then(
      () => true,
      (error) => {
        this.#logUnlessClosed(error, 'cannot read the member list before joining');
        return false;
      },
    );
    if (connection !== this.#connection) return;
    this.#hasTriedToJoin = true;
    // Publishes the members that were read for the join.
    if (hasRead) await this.#publish();
    void this.refresh();
  }

  async #joinFirst(): Promise<void> {
    const read = this.#schedule.refreshNow();
    // Apply the tags before joining, so that other nodes see this node's role. If the refresh fails, a later
    // one applies them.
    const joined = read
      .catch(() => undefined)
      .then(() => this.#tags.settled())
      .catch((error) => this.#logUnlessClosed(error, 'joining without tags'))
      .then(() => this.#joiner.attempt());
    await read;
    await Promise.race([joined, pause(JOIN_TIMEOUT_MS, undefined, { ref: false })]);
  }

  async #readMembers(): Promise<void> {
    this.#records = this.#withDeparted(await this.#agent.members());
    const own = this.#records.find(({ Name }) => Name === this.#self);
    this.#tags.observe(own?.Tags);
    this.#joiner.observe(this.#records);
    if (this.#hasTriedToJoin) await this.#publish();
  }

  /**
   * Marks departed agents as `left`. They never return, because each instance has its own agent. A stale
   * message can still make one appear alive until it is detected as failed, at which point the leave is
   * broadcast again.
   */
  #withDeparted(records: readonly MemberRecord[]): readonly MemberRecord[] {
    const departed = records.filter(
      ({ Name, Status, Tags }) => Status !== 'left' && this.#departed.get(Name) === (Tags['boot'] ?? ''),
    );
    for (const name of this.#departed.keys())
      if (!departed.some(({ Name }) => Name === name)) this.#departed.delete(name);
    for (const { Name, Status } of departed) {
      if (Status === 'failed')
        this.#agent
          .forceLeave(Name)
          .catch((error) => this.#logUnlessClosed(error, 'cannot mark a departed member as left'));
    }
    return records.map((record) => (departed.includes(record) ? { ...record, Status: 'left' } : record));
  }

  /** Logs at debug level, because these operations are retried anyway. */
  #logUnlessClosed(error: unknown, message: string): void {
    if (!this.#closed) this.#log.debug({ reason: messageOf(error) }, message);
  }

  async #publish(): Promise<void> {
    const records = this.#records;
    const view = await this.#details.complete(this.#reader.read(records));
    // If a later refresh has replaced the records, it publishes them itself.
    if (this.#closed || records !== this.#records) return;
    const changes = diffViews(this.#view, view);
    if (this.#view && changes.length === 0) return;
    this.#view = view;
    try {
      this.emit('view', view, changes);
    } catch (error) {
      this.#log.error({ err: error }, 'a view listener failed');
    }
  }
}

function isAt(records: readonly MemberRecord[], agent: string, address: string): boolean {
  return records.some(({ Name, Addr }) => Name === agent && ipLiteral(Addr) === address);
}
