// @ts-check
// The kinds of services, with the settings that a hand turns first.

/** @typedef {import('./values.js').Field} Field */

/** @param {number} usual @returns {Field} */
const replicas = (usual) => ({ field: 'replicas', sort: 'count', usual, least: usual });

/** @param {string} field @param {any} usual @returns {Field} */
const duration = (field, usual) => ({ field, sort: 'duration', usual });

/** @param {string} field @param {number} start @returns {Field} */
const limit = (field, start) => ({ field, sort: 'limit', usual: null, start });

/** @param {string} field @param {...any} of the usual one first @returns {Field} */
const choice = (field, ...of) => ({ field, sort: 'choice', usual: of[0], of });

/** @param {string} field @param {boolean} usual @returns {Field} */
const flag = (field, usual) => ({ field, sort: 'switch', usual });

/** @type {Record<string, Field[]>} */
export const SETTINGS = {
    handler: [replicas(1), limit('max_concurrent', 50), { ...limit('max_waiting', 100), needs: 'max_concurrent' }, choice('deadlines', 'propagate', 'ignore')],
    cache: [replicas(1), duration('ttl', '5s'), duration('stale_if_error', '0s'), choice('writes', 'invalidate', 'through', { behind: '1s' }), flag('coalesce', true), flag('leases', true)],
    queue: [replicas(1), duration('visibility_timeout', '30s'), limit('max_receives', 5), choice('order', 'none', 'by_key', 'fifo'), choice('replies', 'captured', 'notified', 'done', 'polled'), flag('durable', true)],
    single: [choice('sync', 'always', { interval: '100ms' }, 'never')],
    majority_register: [replicas(3), duration('timeout', '500ms')],
    quorum: [replicas(3), { field: 'n', sort: 'count', usual: 3 }, { field: 'r', sort: 'count', usual: 2 }, { field: 'w', sort: 'count', usual: 2 }, choice('versions', 'version_vectors', 'last_writer_wins'), flag('sloppy', true)],
    raft: [replicas(3), choice('reads', 'log', 'read_index', 'local'), duration('heartbeat', '50ms')],
    transactional: [replicas(3), choice('isolation', 'serializable', 'snapshot', 'read_committed', 'read_uncommitted')],
};

/** What stores answer. @type {Record<string, string[]>} */
export const STORES = {
    single: ['read', 'write', 'compare_and_set', 'append', 'insert', 'add'],
    majority_register: ['read', 'write'],
    quorum: ['read', 'write'],
    raft: ['read', 'write', 'compare_and_set', 'append', 'insert'],
    transactional: ['transaction', 'read', 'write', 'append'],
};

/** What a queue captures. */
export const CAPTURED = ['write', 'append', 'insert', 'add'];

/** The signs of services and clients, drawn in a square of 16. @type {Record<import('./system.js').Part['role'], string>} */
export const SIGNS = {
    client: 'M8 7.5a2.6 2.6 0 1 0 0-5.2 2.6 2.6 0 0 0 0 5.2M2.8 13.7c.4-3 2.4-4.3 5.2-4.3s4.8 1.3 5.2 4.3',
    handler: 'M2.5 3.5h11v9h-11zM5 8h5.6M8.4 5.8L10.6 8l-2.2 2.2',
    cache: 'M9 1.5L3.5 9H8l-1 5.5L12.5 7H8z',
    queue: 'M1.5 4.5h3.4v7H1.5zM6.3 4.5h3.4v7H6.3zM11.1 4.5h3.4v7h-3.4z',
    store: 'M3 4c0-1.1 2.2-2 5-2s5 .9 5 2-2.2 2-5 2-5-.9-5-2v8c0 1.1 2.2 2 5 2s5-.9 5-2V4',
};
