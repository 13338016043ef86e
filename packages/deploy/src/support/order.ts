export const ORDERS = ['start-first', 'stop-first'] as const;

/** Whether a new node starts before or after the node that it replaces has stopped. The names are Compose's. */
export type Order = (typeof ORDERS)[number];
