/** The number of items that a list within one line shows. */
export const INLINE_ITEMS_MAX = 5;

/** Joins the first items with commas, and counts the rest: `a, b, c, d, e and 12 more`. */
export function abbreviate(items: readonly string[]): string {
  const shown = items.slice(0, INLINE_ITEMS_MAX).join(', ');
  return items.length > INLINE_ITEMS_MAX ? `${shown} and ${items.length - INLINE_ITEMS_MAX} more` : shown;
}
