// @ts-check
// The guards of calls: what each does, what it can harm, and how it starts.

/**
 * @typedef {import('./values.js').Field} Field
 *
 * @typedef {object} Kind
 * @property {string} does
 * @property {string} harms
 * @property {any} start
 * @property {Field | null} main its most important setting, by default the guard itself
 */

/** In the order in which they usually stand, the outermost first. @type {Record<string, Kind>} */
export const GUARDS = {
    fallback: {
        does: 'answers in place of a failure',
        harms: 'the answer is degraded: callers may take it for the truth',
        start: {},
        main: { field: 'writes', sort: 'switch', usual: false },
    },
    rate_limit: {
        does: 'limits the requests per second',
        harms: 'too low, it refuses what the service could bear',
        start: { rate: '100/s' },
        main: { field: 'rate', sort: 'rate', usual: '100/s' },
    },
    throttle: {
        does: 'refuses a share of the requests while many fail',
        harms: 'it also refuses some that would succeed',
        start: { over: '10s' },
        main: { field: 'multiplier', sort: 'limit', usual: 2 },
    },
    retry: {
        does: 'asks again after a failure',
        harms: 'an overloaded service gets even more requests',
        start: { attempts: 3 },
        main: { field: 'attempts', sort: 'count', usual: 3 },
    },
    circuit_breaker: {
        does: 'refuses all requests for a while after many failures',
        harms: 'opened by a few bad replicas, it keeps healthy ones idle',
        start: { window: 20, min_calls: 20, open_for: '2s' },
        main: { field: 'open_for', sort: 'duration', usual: '60s' },
    },
    bulkhead: {
        does: 'limits the requests at once',
        harms: 'too small, it refuses without need',
        start: { max_concurrent: 25 },
        main: { field: 'max_concurrent', sort: 'limit', usual: 25 },
    },
    adaptive_limit: {
        does: 'limits the requests at once by the latency',
        harms: 'a service that is slow for another reason gets too few',
        start: { min: 5 },
        main: { field: 'min', sort: 'limit', usual: 20 },
    },
    hedge: {
        does: 'asks a second replica beside a slow one',
        harms: 'under load it doubles the requests',
        start: { after: 'p95' },
        main: { field: 'after', sort: 'duration', usual: 'p95' },
    },
    timeout: {
        does: 'ends what takes too long',
        harms: 'too short, it ends work that would have succeeded',
        start: '300ms',
        main: null,
    },
};

/** Those that a handler may have at its entry: they let requests through or refuse them. */
export const AT_ENTRY = ['rate_limit', 'throttle', 'circuit_breaker', 'bulkhead', 'adaptive_limit'];

export { spoken } from '../../report/page/web/picture/signs.js';

/** The most important value of a guard, as a badge says it. @param {import('./system.js').Guard} guard */
export function worth({ kind, settings }) {
    const main = GUARDS[kind]?.main;
    if (main === null) return String(settings);
    if (!main || main.sort === 'switch') return '';
    return String(settings?.[main.field] ?? main.usual);
}
