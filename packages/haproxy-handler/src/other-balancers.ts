import { isLiveBalancer, type Member, type View } from '@rollcall/membership';

/** The live balancers, excluding this one. */
export function otherBalancers(view: View | undefined, self: string): readonly Member[] {
  return (view?.members ?? []).filter((member) => isLiveBalancer(member) && member.name !== self);
}
