// @ts-check
// What a replica holds at an instant: the value of the run's object, a lock, or a place in its consumer group.

import { nanosecondsIn } from './amounts.js';
import { exchangesOf } from './exchanges.js';

/**
 * @typedef {import('./model.js').Run} Run
 *
 * A lock as its holder sees it, from the grant to the release. `expiries` has the end of the lease after the grant and after each renewal.
 * @typedef {{ node: number, key: string, from: number, to: number, lease: number, expiries: { since: number, at: number }[] }} LockHold
 * @typedef {{ node: number, at: number, state: '' | 'out of the group' | 'rejoining' }} MembershipChange
 */

/** Returns the last item whose instant is not after `time`. @template {{ at: number }} T @param {T[]} items in the order of time @param {number} time */
function latestOf(items, time) {
    let [low, high] = [0, items.length];
    while (low < high) {
        const middle = (low + high) >> 1;
        if (items[middle].at <= time) low = middle + 1;
        else high = middle;
    }
    return low > 0 ? items[low - 1] : null;
}

/** Returns a replica's value of the run's object, or null if it is unknown. @param {Run} run @param {number} node @param {number} time */
export function holdingAt({ values }, node, time) {
    const change = values && time < values.until ? latestOf(values.replicas.get(node) ?? [], time) : null;
    return change && change.value !== null ? { value: change.value, isUnsynced: change.isUnsynced } : null;
}

/** Returns the last entries of a replica's log. @param {Run} run @param {number} node @param {number} time */
export const logAt = ({ values }, node, time) => latestOf(values?.replicas.get(node) ?? [], time)?.log ?? [];

/** Prints a value for a learner. @param {string} text */
export const plainValue = (text) => (text === 'nil' ? 'empty' : text);

/** @type {WeakMap<Run, { locks: LockHold[], memberships: Map<number, MembershipChange[]>, refusedCommits: { node: number, at: number }[] }>} */
const COORDINATION = new WeakMap();

/** Returns the locks that were held, the changes in consumer groups, and the refused commits. @param {Run} run */
export function coordinationOf(run) {
    let known = COORDINATION.get(run);
    if (known) return known;
    const isCoordinated = run.services.some(({ kind }) => kind === 'lock' || kind === 'topic');
    const exchanges = isCoordinated ? exchangesOf(run) : [];
    const refusedCommits = exchanges.flatMap(({ from, kind, reply }) => (kind === 'commit_offsets' && reply?.status === 'No' ? [{ node: from, at: reply.arrived }] : []));
    COORDINATION.set(run, (known = { locks: lockHolds(run, exchanges), memberships: membershipChanges(exchanges), refusedCommits }));
    return known;
}

/** @param {Run} run @param {import('./exchanges.js').Exchange[]} exchanges */
function lockHolds(run, exchanges) {
    /** @type {LockHold[]} */
    const holds = [];
    /** The latest hold by holder and key. @type {Map<string, LockHold>} */
    const latest = new Map();
    for (const { from, to, kind, request, sent, reply } of exchanges) {
        const settings = run.described.services[run.nodes[to]?.service ?? '']?.lock;
        if (!settings) continue;
        const key = request.split(' ')[1];
        const hold = latest.get(`${from} ${key}`);
        if (kind === 'release' && hold && sent >= hold.from) hold.to = Math.min(hold.to, sent);
        if (reply?.status !== 'Ok') continue;
        const lease = settings.without?.includes('expiry') ? Infinity : nanosecondsIn(settings.lease);
        const expiry = { since: reply.arrived, at: reply.sent + lease };
        if (kind === 'renew') hold?.expiries.push(expiry);
        if (kind !== 'acquire') continue;
        if (hold) hold.to = Math.min(hold.to, reply.arrived);
        const crash = run.lanes[from].down.find((down) => down.from >= reply.arrived);
        holds.push({ node: from, key, from: reply.arrived, to: crash?.from ?? Infinity, lease, expiries: [expiry] });
        latest.set(`${from} ${key}`, holds[holds.length - 1]);
    }
    return holds;
}

/** @param {import('./exchanges.js').Exchange[]} exchanges */
function membershipChanges(exchanges) {
    /** @type {Map<number, MembershipChange[]>} */
    const changes = new Map();
    for (const { from: node, kind, sent, reply } of exchanges) {
        const own = changes.get(node) ?? [];
        if (kind === 'leave_group') own.push({ node, at: sent, state: 'out of the group' });
        // The first join is no rebalance.
        if (kind === 'join_group' && own.length > 0) own.push({ node, at: sent, state: 'rejoining' });
        if (kind === 'join_group' && reply?.status === 'Group') own.push({ node, at: reply.arrived, state: '' });
        if (own.length > 0) changes.set(node, own);
    }
    changes.forEach((own) => own.sort((a, b) => a.at - b.at));
    return changes;
}

/** Returns the lock that a replica believes it holds, and the share of the lease that is left. @param {Run} run @param {number} node @param {number} time */
export function lockAt(run, node, time) {
    const hold = coordinationOf(run).locks.find((hold) => hold.node === node && hold.from <= time && time < hold.to);
    if (!hold) return null;
    const { at } = hold.expiries.findLast(({ since }) => since <= time) ?? hold.expiries[0];
    return { key: hold.key, left: Number.isFinite(at) ? Math.max(0, (at - time) / hold.lease) : 1 };
}

/** Returns why a consumer is not a working member of its group, or nothing. @param {Run} run @param {number} node @param {number} time */
export const membershipAt = (run, node, time) => latestOf(coordinationOf(run).memberships.get(node) ?? [], time)?.state ?? '';

/** Counts the commits of some consumers that were refused up to an instant. @param {Run} run @param {number[]} nodes @param {number} time */
export const refusedCommitsAt = (run, nodes, time) => coordinationOf(run).refusedCommits.filter(({ node, at }) => at <= time && nodes.includes(node)).length;
