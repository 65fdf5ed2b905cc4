// @ts-check
// The roles of services in the picture, and the signs of roles and guards.

/** The kinds that have a role of their own; every other kind is a store. */
const OWN_ROLES = /** @type {const} */ (['handler', 'cache', 'queue', 'topic', 'lock']);

/** @typedef {'client' | 'store' | typeof OWN_ROLES[number]} Role */

/** @param {string} kind @returns {Role} */
export const roleOf = (kind) => OWN_ROLES.find((role) => role === kind) ?? 'store';

/** The signs of services and clients, drawn in a square of 16. @type {Record<Role, string>} */
export const SIGNS = {
    client: 'M8 7.5a2.6 2.6 0 1 0 0-5.2 2.6 2.6 0 0 0 0 5.2M2.8 13.7c.4-3 2.4-4.3 5.2-4.3s4.8 1.3 5.2 4.3',
    handler: 'M2.5 3.5h11v9h-11zM5 8h5.6M8.4 5.8L10.6 8l-2.2 2.2',
    cache: 'M9 1.5L3.5 9H8l-1 5.5L12.5 7H8z',
    queue: 'M1.5 4.5h3.4v7H1.5zM6.3 4.5h3.4v7H6.3zM11.1 4.5h3.4v7h-3.4z',
    topic: 'M1.5 3.5h13M1.5 8h9M1.5 12.5h11M5 2v3M9 2v3M5 6.5v3M5 11v3M9 11v3',
    lock: 'M3.5 7.5h9v6.5h-9zM5.3 7.5V5a2.7 2.7 0 0 1 5.4 0v2.5M8 10v1.6',
    store: 'M3 4c0-1.1 2.2-2 5-2s5 .9 5 2-2.2 2-5 2-5-.9-5-2v8c0 1.1 2.2 2 5 2s5-.9 5-2V4',
};

/** The signs of guards, drawn in a square of 16. @type {Record<string, string>} */
const GUARD_SIGNS = {
    fallback: 'M2.5 8a5.5 5.5 0 0 1 11 0zM8 8v4.2a1.5 1.5 0 0 1-3 0M8 1.4v1',
    rate_limit: 'M2.5 11.5a5.5 5.5 0 1 1 11 0M8 11.5l2.6-4M2 13.5h12',
    throttle: 'M2.5 3h11L9.6 8v4l-3.2 1.8V8z',
    retry: 'M13 8.2a5 5 0 1 1-1.5-3.8M11.9 1.6v3H8.9',
    circuit_breaker: 'M1.5 11h3.2l6-5.6M11.3 11h3.2M4.7 9.8v2.4M11.3 9.8v2.4',
    bulkhead: 'M2 4h12v8H2zM6 4v8M10 4v8',
    adaptive_limit: 'M2 3h12M2 12.5c2.5 0 2.5-5 5-5s2.5 3 4 3 1.5-3 3-4',
    hedge: 'M1.5 8H5l3.5-4H14M5 8l3.5 4H14M12 2l2 2-2 2M12 10l2 2-2 2',
    timeout: 'M8 3.5a5 5 0 1 0 .01 0M8 6v2.7l1.8 1.3M6.3 1.5h3.4',
};

/** @param {string} kind */
export const guardSign = (kind) => GUARD_SIGNS[kind] ?? 'M4 8h8';

/** Returns the role of a replica in the terms of its kind of service. @param {string} kind @param {string} role */
export const roleName = (kind, role) => (kind === 'primary_replica' && role === 'leader' ? 'primary' : role);

/** Returns a name of the scenario file as words. @param {string} name */
export const spoken = (name) => name.replaceAll('_', ' ');
