// @ts-check
// What a hand does to a system, as changes of its file. An act that cannot be says why.

import { stepsOf } from '../../report/page/web/picture/parts.js';
import { GUARDS } from './guards.js';
import { valueAt } from './system.js';

/** The operations that a queue captures. */
const CAPTURED = ['write', 'append', 'insert', 'add'];

/**
 * @typedef {import('./desk.js').Change} Change
 * @typedef {import('./system.js').System} System
 * @typedef {import('./system.js').Part} Part
 * @typedef {import('./system.js').Call} Call
 * @typedef {import('./system.js').Guard} Guard
 *
 * What an act comes to; `chosen` is the part to look at next.
 * @typedef {{ changes: Change[], chosen?: string } | { why: string }} Act
 */

/** An own scenario from nothing. */
export const BLANK = `{
  "version": 1,
  "title": "My system",
  "warm_up": "1s",
  "duration": "10s",
  "network": { "latency": "1ms" },
  "services": {
    "store": { "single": {} }
  },
  "clients": {
    "users": {
      "calls": "store",
      "arrivals": { "poisson": "50/s" },
      "operations": { "read": 0.8, "write": 0.2 },
      "keys": { "uniform": { "count": 10 } }
    }
  },
  "hypothesis": {
    "always": [
      { "availability": { "at_least": "99%" } },
      "stale_reads"
    ]
  }
}
`;

/** What a new service does with a request before it passes it on. */
const WORK = { work: { exponential: { mean: '2ms' } } };

/** Starts of services that stand alone. @type {Record<string, { name: string, service: any }>} */
const ALONE = {
    store: { name: 'store', service: { raft: { replicas: 3 } } },
    service: { name: 'api', service: { handler: { replicas: 2, steps: [WORK] } } },
    queue: { name: 'inbox', service: { queue: { visibility_timeout: '5s' } } },
    topic: { name: 'events', service: { topic: { partitions: 3 } } },
    lock: { name: 'locks', service: { lock: {} } },
};

/** What can be added to a system. */
export const ADDED = [...Object.keys(ALONE), 'clients'];

/** A name that nothing has; `api-2` would be a replica of `api`. @param {System} system @param {string} name */
function free({ parts }, name) {
    const isTaken = (/** @type {string} */ wanted) => parts.some((part) => part.name === wanted);
    let number = 1;
    while (isTaken(number === 1 ? name : `${name}${number}`)) number++;
    return number === 1 ? name : `${name}${number}`;
}

/** @param {string} name @param {any} value @returns {Change} */
const service = (name, value) => ({ at: `/services/${name}`, value });

/** @param {System} system @param {string} what @returns {Act} */
export function add(system, what) {
    if (what === 'clients') return addClients(system);
    const { name, service: value } = ALONE[what];
    const own = free(system, name);
    return { changes: [service(own, value)], chosen: `/services/${own}` };
}

/** Clients like those that are there, so that they ask what is answered. @param {System} system @returns {Act} */
function addClients(system) {
    const name = free(system, 'users');
    const like = system.parts.find(({ role, settings }) => role === 'client' && settings.arrivals)?.settings;
    const first = system.parts.find(({ role }) => role !== 'client');
    if (!first) return { why: 'There is no service that clients could call.' };
    const { calls = first.name, operations = { read: 0.8, write: 0.2 }, keys = { uniform: { count: 10 } }, transactions } = like ?? {};
    const mix = like?.endpoints ? { endpoints: like.endpoints } : { operations };
    const value = { calls, arrivals: { poisson: '50/s' }, ...mix, keys, ...(transactions ? { transactions } : {}) };
    const all = system.file.clients ? [{ at: `/clients/${name}`, value }] : [{ at: '/clients', value: { [name]: value } }];
    return { changes: all, chosen: `/clients/${name}` };
}

/** Lets a call lead to another service. @param {Call} call @param {string} name @returns {Change} */
export const redirected = ({ leads }, name) => ({ at: leads, value: name });

/** The requests to a part. @param {System} system @param {Part} part */
const callsTo = ({ calls }, { at }) => calls.filter(({ to, sort }) => to === at && sort === 'call');

/** A service that all callers ask in place of this one, and that passes their requests on. @param {System} system @param {Part} part @returns {Act} */
export function putServiceBefore(system, part) {
    const name = free(system, part.role === 'handler' ? 'front' : 'api');
    const value = { handler: { replicas: 2, steps: [WORK, { call: part.name }] } };
    return { changes: [service(name, value), ...callsTo(system, part).map((call) => redirected(call, name))], chosen: `/services/${name}` };
}

/** @param {System} system @param {Part} part @returns {Act} */
export function putCacheBefore(system, part) {
    const name = free(system, 'cache');
    const value = { cache: { of: part.name, ttl: '5s' } };
    return { changes: [service(name, value), ...callsTo(system, part).map((call) => redirected(call, name))], chosen: `/services/${name}` };
}

/** A queue that captures the changes, and workers that bring them on; reads go the way that they went. @param {System} system @param {Part} part @returns {Act} */
export function putQueueBefore(system, part) {
    const [inbox, worker, front] = [free(system, 'inbox'), free(system, 'worker'), free(system, 'api')];
    const split = (/** @type {any} */ call) => ({ by_request: { reads: [call], writes: [{ call: inbox }] } });
    const changes = [
        service(inbox, { queue: { visibility_timeout: '5s' } }),
        service(worker, { handler: { replicas: 2, from: { queue: inbox, at_once: 4 }, steps: [{ call: part.name, guards: [{ retry: {} }, { timeout: '500ms' }] }] } }),
    ];
    let isSplit = false;
    // A probe only reads.
    for (const call of callsTo(system, part).filter(({ at }) => !at.includes('/handler/health/'))) {
        const caller = system.parts.find(({ at }) => at === call.from);
        if (caller?.role === 'handler') {
            const isWrite = call.when === 'writes';
            changes.push(isWrite ? redirected(call, inbox) : { at: call.at, value: split(valueAt(system.file, call.at)) });
            continue;
        }
        const mixes = Object.values(caller?.settings.endpoints ?? [caller?.settings.operations ?? {}]);
        const isCaptured = caller?.role === 'client' && mixes.flatMap((mix) => Object.keys(mix)).every((kind) => CAPTURED.includes(kind));
        changes.push(redirected(call, isCaptured ? inbox : front));
        isSplit ||= !isCaptured;
    }
    if (isSplit) changes.push(service(front, { handler: { replicas: 2, steps: [split({ call: part.name })] } }));
    return { changes, chosen: `/services/${inbox}` };
}

/** Another service that a handler asks after the others. @param {Part} part @param {string} name @returns {Act} */
export function callAlso({ at, settings }, name) {
    const step = { call: name };
    return { changes: [settings.steps ? { at: `${at}/handler/steps/-`, value: step } : { at: `${at}/handler/steps`, value: [step] }] };
}

/** Workers that read a topic as a new consumer group, or follow the changes of a store. @param {System} system @param {Part} part @returns {Act} */
export function addReaders(system, { name: source, role }) {
    const name = free(system, role === 'topic' ? 'consumer' : 'relay');
    const from = role === 'topic' ? { topic: source, group: name } : { changes: source };
    return { changes: [service(name, { handler: { from, steps: [WORK] } })], chosen: `/services/${name}` };
}

/** Runs all steps of a handler under a lock, which is added if the system has none. @param {System} system @param {Part} part @returns {Act} */
export function putUnderLock(system, { at, settings }) {
    const known = system.parts.find(({ role }) => role === 'lock');
    const name = known?.name ?? free(system, ALONE.lock.name);
    const steps = { at: `${at}/handler/steps`, value: [{ locked: { by: name, steps: settings.steps } }] };
    return { changes: known ? [steps] : [service(name, ALONE.lock.service), steps], chosen: `${steps.at}/0` };
}

/** Replaces a step `locked` by the steps within it, which then have no token to send. @param {System} system @param {string} at @returns {Change} */
export function unlocked({ file }, at) {
    const [, list, index] = /** @type {RegExpExecArray} */ (/^(.*)\/(\d+)$/.exec(at));
    const steps = JSON.parse(JSON.stringify(valueAt(file, at).locked.steps, (field, value) => (field === 'fencing' ? undefined : value)));
    return { at: list, value: valueAt(file, list).toSpliced(Number(index), 1, ...steps) };
}

/** Gives clients another endpoint, and each `by_endpoint` a branch for it. Their operations become the first endpoint. @param {System} system @param {Part} part @param {string} name @returns {Act} */
export function addEndpoint({ parts }, { at, settings }, name) {
    if (settings.endpoints?.[name]) return { why: `There is an endpoint ${name} already.` };
    const own = settings.endpoints ? [{ at: `${at}/endpoints/${name}`, value: { read: 1 } }] : [{ at: `${at}/endpoints`, value: { [name]: settings.operations } }, { at: `${at}/operations` }];
    const steps = parts.flatMap((part) => [...stepsOf(part.settings.steps, `${part.at}/handler/steps`)]);
    const branches = steps.filter(({ step }) => step.by_endpoint && !step.by_endpoint[name]).map((step) => ({ at: `${step.at}/by_endpoint/${name}`, value: [] }));
    return { changes: [...own, ...branches] };
}

/** Takes a part out; its callers go on to what it has called. @param {System} system @param {Part} part @returns {Act} */
export function remove(system, part) {
    const { parts, calls } = system;
    const services = parts.filter(({ role }) => role !== 'client');
    if (part.role === 'client') return { changes: [{ at: part.at }] };
    if (services.length === 1) return { why: `${part.name} is the only service. Add another one first.` };
    const locking = calls.filter(({ to, sort }) => to === part.at && sort === 'lock');
    if (locking.length > 1) return { why: `Several steps take a lock at ${part.name}. Remove all but one, or let them take another lock first.` };
    if (locking.length === 1) return { changes: [unlocked(system, locking[0].at), { at: part.at }] };
    const onward = calls.find(({ from, to, sort }) => from === part.at && to !== part.at && (sort === 'call' || (sort === 'work' && part.role !== 'store')));
    const next = parts.find(({ at }) => at === onward?.to);
    /** @type {Change[]} */
    const changes = [];
    /** @type {string[]} */
    const steps = [];
    for (const call of callsTo(system, part).filter(({ from }) => from !== part.at)) {
        const caller = /** @type {Part} */ (parts.find(({ at }) => at === call.from));
        if (next && next !== caller) changes.push(redirected(call, next.name));
        else if (caller.role === 'handler') steps.push(call.at);
        else return { why: `${caller.name} ${caller.role === 'client' ? 'call' : 'calls'} ${part.name}. Let ${caller.role === 'client' ? 'them' : 'it'} call another service first.` };
    }
    for (const { at, from, to, sort } of calls) {
        if ((sort === 'beside' || sort === 'dead') && to === part.at) changes.push({ at });
        if (sort === 'work' && from === part.at) changes.push({ at });
    }
    // The last first: what stands before it keeps its place.
    steps.sort((a, b) => b.localeCompare(a, 'en', { numeric: true }));
    return { changes: [...changes, ...steps.map((at) => ({ at })), { at: part.at }] };
}

/** The fields of which any one gives a client the driver of a database. Guards take their place. */
const DRIVER_FIELDS = ['attempts', 'attempt_timeout', 'backoff', 'resend_writes'];

/** The number of attempts of a client's driver, or null if it has no driver. @param {any} settings @returns {number | null} */
export function driverAttempts(settings) {
    const hasGuards = settings.guards?.length > 0 || 'balance' in settings;
    return !hasGuards && DRIVER_FIELDS.some((field) => field in settings) ? (settings.attempts ?? 5) : null;
}

/** The guards that do what the driver of a client does. @param {any} settings */
function guardsOfDriver(settings) {
    const { attempt_timeout, resend_writes } = settings;
    const attempts = driverAttempts(settings) ?? 1;
    const retry = attempts > 1 ? [{ retry: { attempts, ...(resend_writes ? { resend_writes } : {}) } }] : [];
    return [...retry, ...(attempt_timeout ? [{ timeout: attempt_timeout }] : [])];
}

/**
 * Adds a guard where it usually stands among the others.
 * @param {System} system
 * @param {string} guarded the place of the list
 * @param {string} kind
 * @returns {Act}
 */
export function addGuard(system, guarded, kind) {
    const { file } = system;
    const order = Object.keys(GUARDS);
    const value = { [kind]: GUARDS[kind].start };
    const owner = guarded.replace(/\/guards$/, '');
    const list = valueAt(file, guarded);
    // The list may be a parameter, such as "$guards".
    if (typeof list === 'string') return addGuard(system, `/parameters/${list.slice(1)}`, kind);

    const kindOf = (/** @type {any} */ guard) => (typeof guard === 'string' ? guard : Object.keys(guard)[0]);
    const settings = valueAt(file, owner);
    const hasDriver = owner.startsWith('/clients/') && driverAttempts(settings) !== null;
    const own = hasDriver ? guardsOfDriver(settings).filter((guard) => kindOf(guard) !== kind) : (list ?? []);
    const behind = own.findIndex((/** @type {any} */ guard) => order.indexOf(kindOf(guard)) > order.indexOf(kind));
    if (list && !hasDriver && behind < 0) return { changes: [{ at: `${guarded}/-`, value }] };

    const replaced = hasDriver ? DRIVER_FIELDS.filter((field) => field in settings).map((field) => ({ at: `${owner}/${field}` })) : [];
    return { changes: [...replaced, { at: guarded, value: own.toSpliced(behind < 0 ? own.length : behind, 0, value) }] };
}

/** @param {System} system @param {Guard} guard @returns {Act} */
export function removeGuard({ file }, { at }) {
    const guarded = at.replace(/\/\d+$/, '');
    const isLast = valueAt(file, guarded)?.length === 1;
    return { changes: [{ at: isLast ? guarded : at }] };
}

/** Lets a guard stand outside of the one before it. @param {System} system @param {Guard} guard @returns {Act} */
export function moveOut({ file }, { at }) {
    const [, guarded, place] = /** @type {RegExpExecArray} */ (/^(.*)\/(\d+)$/.exec(at));
    const before = `${guarded}/${Number(place) - 1}`;
    return { changes: [{ at: before, value: valueAt(file, at) }, { at, value: valueAt(file, before) }] };
}

/** Sets a field, or leaves it out. The place may hold a mere name, such as `"retry"`. @param {System} system @param {string} at @param {string} field @param {any} value @returns {Act} */
export function set({ file }, at, field, value) {
    if (!field) return { changes: [{ at, value }] };
    if (value === null) return { changes: [{ at: `${at}/${field}` }] };
    const owner = valueAt(file, at);
    if (typeof owner === 'object' && owner) return { changes: [{ at: `${at}/${field}`, value }] };
    const [, outer, kind] = /** @type {RegExpExecArray} */ (/^(.*)\/([^/]+)$/.exec(at));
    const isNamed = typeof valueAt(file, outer) === 'string';
    return { changes: [isNamed ? { at: outer, value: { [kind]: { [field]: value } } } : { at, value: { [field]: value } }] };
}

/** Leaves a safeguard out, or takes it in again. @param {Part} part @param {string} name @returns {Act} */
export function turnSafeguard({ at, kind, settings }, name) {
    const list = `${at}/${kind}/without`;
    /** @type {string[]} */
    const without = settings.without ?? [];
    const place = without.indexOf(name);
    if (place < 0) return { changes: [without.length > 0 ? { at: `${list}/-`, value: name } : { at: list, value: [name] }] };
    return { changes: [{ at: without.length === 1 ? list : `${list}/${place}` }] };
}

/** Another kind of store in the same place, with as many replicas. @param {Part} part @param {string} kind @returns {Act} */
export function changeKind({ at, kind: old, replicas }, kind) {
    const value = kind === 'single' ? {} : { replicas: Math.max(3, replicas) };
    return { changes: [{ at: `${at}/${old}` }, { at: `${at}/${kind}`, value }], chosen: at };
}

/** The steps of a handler that take time, each with the place of its typical value. @param {Part} part */
export function efforts({ at, settings }) {
    return [...stepsOf(settings.steps, `${at}/handler/steps`)].flatMap(({ at, step, when }) => {
        const kind = 'work' in step ? 'work' : 'wait' in step ? 'wait' : null;
        if (!kind) return [];
        const place = typicalOf(step[kind], `${at}/${kind}`);
        return place ? [{ kind, when, ...place }] : [];
    });
}

/** The value of a distribution that tells most of it, and its place. @param {any} value @param {string} at @returns {{ at: string, value: string } | null} */
export function typicalOf(value, at) {
    if (typeof value === 'string') return { at, value };
    const [[shape, inner] = []] = Object.entries(value ?? {});
    if (typeof inner === 'string') return { at: `${at}/${shape}`, value: inner };
    const field = ['mean', 'median', 'high'].find((field) => typeof inner?.[field] === 'string');
    return field ? { at: `${at}/${shape}/${field}`, value: inner[field] } : null;
}
