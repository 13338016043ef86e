/** The ports at which other containers can call a service with nodes. */

/** The ports travel in the node's tags, which are limited to 512 bytes. */
export const MAX_OTHER_PORTS = 16;
const MAX_PORT = 65_535;

/**
 * Returns the TCP ports besides the main one. Single ports come first, so that a range cannot displace them.
 *
 * @param declared such as `9000`, `53/udp` or `8000-8010/tcp`
 */
export function otherPorts(
  declared: readonly string[],
  main: string,
): { ports: number[]; isTruncated: boolean } {
  const ranges = declared.flatMap((each) => {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?(?:\/tcp)?$/i.exec(each) ?? [];
    return first ? [{ first: Number(first), length: Number(last) - Number(first) + 1 }] : [];
  });
  const expanded = ranges
    .sort((a, b) => a.length - b.length)
    // The two more are for the main port, and for one that shows the excess.
    .flatMap(({ first, length }) =>
      Array.from({ length: Math.min(length, MAX_OTHER_PORTS + 2) }, (_, index) => first + index),
    );
  const all = [...new Set(expanded)].filter((port) => port > 0 && port <= MAX_PORT && port !== Number(main));
  return {
    ports: all.slice(0, MAX_OTHER_PORTS).sort((a, b) => a - b),
    isTruncated: all.length > MAX_OTHER_PORTS,
  };
}
