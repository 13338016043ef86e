import type { Details } from './details.ts';
import { messageOf } from './errors.ts';
import { askForDetails } from './identity.ts';
import { openDetails } from './sealed-details.ts';
import { type BackendTags, isBackend } from './tags.ts';
import type { Member, View } from './view.ts';

/** How long a view waits for details. On the same network they take a few ms. */
const WAIT_MS = 500;
const TIMEOUT_MS = 5_000;
/** The minimum interval between attempts to fetch the same details. */
const RETRY_MS = 1_000;
/** Details are requested from several members in parallel, because one may be down or behind a firewall. */
const ASKED_AT_ONCE = 3;

export interface MemberDetailsOptions {
  /** Whether this node needs the details of a backend with these tags. */
  readonly isNeeded: (tags: BackendTags) => boolean;
  /** Called when a fetch succeeds or fails after a view has been published without its result. */
  readonly onLate: () => void;
  readonly gossipKey?: string | undefined;
  /** Whether this node keeps the members' settings as well as their routes. Default: it does. */
  readonly needsSettings?: () => boolean;
}

interface Text {
  details?: Details;
  problem?: string;
  asking?: Promise<void> | undefined;
  askedAt: number;
  attempts: number;
}

interface Backend {
  /** The member as it appears in the view, without its details. */
  readonly member: Member;
  readonly tags: BackendTags;
  /** The digest of its details. */
  readonly digest: string;
}

interface Completed {
  readonly from: Member;
  readonly boot: string;
  readonly details: Details;
  readonly member: Member;
}

/**
 * Fetches the details that members' tags reference by digest, and merges them into the view. A member whose
 * details are missing is rejected, because its settings may restrict access.
 */
export class MemberDetails {
  readonly #options: MemberDetailsOptions;
  /** Keyed by digest, because the nodes of a service usually share the same details. */
  #texts: ReadonlyMap<string, Text> = new Map();
  /** Keyed by member name. */
  #completed: ReadonlyMap<string, Completed> = new Map();

  constructor(options: MemberDetailsOptions) {
    this.#options = options;
  }

  /** Waits for new details for half a second at most. A member that has not changed stays the same object. */
  async complete(view: View): Promise<View> {
    const incomplete = new Map<Member, Backend>();
    const holders = new Map<string, Backend[]>();
    for (const member of view.members) {
      const backend = this.#incomplete(member);
      if (!backend) continue;
      incomplete.set(member, backend);
      holders.set(backend.digest, [...(holders.get(backend.digest) ?? []), backend]);
    }
    this.#texts = new Map(
      [...holders.keys()].map((digest) => [
        digest,
        this.#texts.get(digest) ?? { askedAt: -RETRY_MS, attempts: 0 },
      ]),
    );
    const waiting = [...holders].flatMap(([digest, some]) => this.#ask(digest, some) ?? []);
    if (waiting.length > 0) await this.#wait(waiting);
    const completed = new Map<string, Completed>();
    const members = view.members.map((member): Member => {
      const backend = incomplete.get(member);
      if (!backend) return member;
      const found = this.#completeOne(backend);
      if ('refused' in found) return found;
      completed.set(member.name, found);
      return found.member;
    });
    this.#completed = completed;
    return { members };
  }

  #incomplete(member: Member): Backend | undefined {
    if ('refused' in member || !isBackend(member.tags)) return undefined;
    const { details: digest, ...tags } = member.tags;
    return digest !== undefined && this.#options.isNeeded(tags) ? { member, tags, digest } : undefined;
  }

  /**
   * @param holders the members that announce this digest
   * @returns a promise only for the first attempt, because a view does not wait for retries
   */
  #ask(digest: string, holders: readonly Backend[]): Promise<void> | undefined {
    const text = this.#texts.get(digest);
    const alive = holders.filter(({ member }) => member.status === 'alive');
    if (!text || text.details || alive.length === 0) return undefined;
    if (text.asking || performance.now() - text.askedAt < RETRY_MS) return undefined;
    text.askedAt = performance.now();
    const first = (text.attempts * ASKED_AT_ONCE) % alive.length;
    text.attempts += 1;
    const asked = [...alive.slice(first), ...alive].slice(0, ASKED_AT_ONCE);
    text.asking = firstDetails(asked, this.#options.gossipKey)
      .then(
        (details) => {
          const { settings: _, ...routes } = details;
          text.details = this.#options.needsSettings?.() === false ? routes : details;
        },
        (error) => {
          text.problem = messageOf(error);
        },
      )
      .finally(() => {
        text.asking = undefined;
      });
    if (text.attempts === 1) return text.asking;
    void text.asking.then(this.#options.onLate);
    return undefined;
  }

  async #wait(waiting: readonly Promise<void>[]): Promise<void> {
    const all = Promise.all(waiting);
    let isLate = false;
    const limit = new Promise<void>((resolve) => {
      const timer = setTimeout(() => {
        isLate = true;
        resolve();
      }, WAIT_MS);
      void all.then(() => clearTimeout(timer));
    });
    void all.then(() => isLate && this.#options.onLate());
    await Promise.race([all, limit]);
  }

  #completeOne({ member, tags, digest }: Backend): Completed | (Member & { readonly refused: string }) {
    const text = this.#texts.get(digest);
    const before = this.#completed.get(member.name);
    // The instance's previous details stay in effect until the new ones arrive.
    const details = text?.details ?? (before?.boot === tags.boot ? before.details : undefined);
    const { name, address, status } = member;
    if (!details) {
      if (text?.problem !== undefined) return { name, address, status, refused: text.problem };
      return {
        name,
        address,
        status,
        refused: 'its routes and settings have not arrived yet',
        isPending: true,
      };
    }
    if (before?.from === member && before.details === details) return before;
    const complete = { name, address, status, tags: { ...tags, ...details } };
    return { from: member, boot: tags.boot, details, member: complete };
  }
}

/** Returns the details from the first of these members to respond with them. */
async function firstDetails(holders: readonly Backend[], key: string | undefined): Promise<Details> {
  try {
    return await Promise.any(holders.map((holder) => detailsFrom(holder, key)));
  } catch (error) {
    const [first] = (error as AggregateError).errors;
    throw new Error(`its routes and settings cannot be fetched: ${messageOf(first)}`);
  }
}

async function detailsFrom(
  { member: { address }, tags, digest }: Backend,
  key: string | undefined,
): Promise<Details> {
  const port = tags.identityPort ?? 0;
  const text = await askForDetails({ address, port }, TIMEOUT_MS).catch((error) => {
    const advice = 'open it in the firewalls between hosts';
    throw new Error(`port ${port} of ${address} is not responding (${messageOf(error)}); ${advice}`);
  });
  const details = openDetails(text, digest, key);
  if (details) return details;
  throw new Error('they have just changed');
}
