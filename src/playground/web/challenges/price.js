// @ts-check
// The price of a design.

/** Dollars a month for one machine. @type {Record<string, number>} */
const PRICES = { store: 40, handler: 20, cache: 10, queue: 10, witness: 10 };

export const PRICE_LIST = `A machine costs $${PRICES.store} a month for a database, $${PRICES.handler} for a service, and $${PRICES.queue} for a queue, a cache or a witness.`;

/** Returns the price of a service's machines. @param {import('../system.js').Part} part */
export const priceOfPart = ({ role, replicas, settings }) => replicas * (PRICES[role] ?? PRICES.store) + (settings.failover?.witnesses ?? 0) * PRICES.witness;

/** @param {import('../system.js').System} system */
export const priceOf = ({ parts }) => parts.reduce((sum, part) => sum + priceOfPart(part), 0);
