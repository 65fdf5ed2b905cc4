// @ts-check
// The beats of a narration about the copies of the object: its owners and stand-ins, the entries of logs, and replicas that catch up.

import { holdingAt, plainValue } from '../holdings.js';
import { nodeName, splitLabel } from '../model.js';
import { conditionOf } from '../picture/conditions.js';
import { joinedNames, joinedWords, peersOf, receivedFromPeers } from './requests.js';

/**
 * @typedef {import('../model.js').Run} Run
 * @typedef {import('./requests.js').Beat} Beat
 */

/** @param {Run} run */
const replicasOf = (run) => [...(run.values?.replicas ?? [])];

/** Returns a beat that names the owners of the object, if some replicas are none. @param {Run} run @param {number} at @returns {Beat[]} */
export function ownerBeats(run, at) {
    const { name, strangers = [] } = run.values ?? {};
    if (strangers.length === 0) return [];
    const owners = peersOf(run, strangers[0]).filter((node) => !strangers.includes(node));
    return [{ at, says: `The key ${name} belongs to ${joinedNames(run, owners)}. The other replicas do not own it.` }];
}

/** Returns a beat for each copy that a stand-in takes or drops. @param {Run} run @returns {Beat[]} */
export function standInBeats(run) {
    const strangers = replicasOf(run).filter(([node]) => run.values?.strangers.includes(node));
    return strangers.flatMap(([node, changes]) =>
        changes.flatMap(({ at, value }, i) => {
            const old = changes[i - 1]?.value;
            if (!value || !old || value === old) return [];
            const name = nodeName(run, node);
            if (value === 'nil') return [{ at, says: `The stand-in ${name} drops its copy.` }];
            const says = `${name} stands in for an owner that does not answer, and keeps ${value} for it. This copy counts towards the write quorum.`;
            return [{ at, says, messages: arrivals(run, node, at, value) }];
        }),
    );
}

/** Returns the first message that brought a value to a replica, if there is one. @param {Run} run @param {number} to @param {number} at @param {string} value */
function carrierOf(run, to, at, value) {
    return receivedFromPeers(run, to, 0, at).find(({ event }) => run.text(run.events.label[event]).includes(`Int(${value})`));
}

/** Returns the arrow of the message that brought a value to a replica. @param {Run} run @param {number} to @param {number} at @param {string} label @returns {import('../picture/messages.js').ShownMessage[]} */
function arrivals(run, to, at, label) {
    const carrier = carrierOf(run, to, at, label);
    return carrier ? [{ from: carrier.from, to, label, fate: 'arrived' }] : [];
}

/** Says why a peer sent a value to a replica that had missed it, if the message tells. @param {Run} run @param {number} to @param {number} at @param {string} value */
function deliveryReason(run, to, at, value) {
    const carrier = carrierOf(run, to, at, value);
    if (!carrier) return '';

    const sender = nodeName(run, carrier.from);
    const [kind, content] = splitLabel(run.text(run.events.label[carrier.event]));
    if (kind === 'offer') return ' The two compare their data at intervals (anti-entropy).';
    if (content.includes('errand: HandOff')) return ` ${sender} kept the write for it, and retries at intervals (hinted handoff).`;
    if (content.includes('errand: Repair')) return ` A read showed ${sender} that this copy was behind (read repair).`;
    return '';
}

/** Returns a beat for each owner that takes a value which a peer already had before a fault ended. @param {Run} run @returns {Beat[]} */
export function catchUpBeats(run) {
    const owners = replicasOf(run).filter(([node]) => !run.values?.strangers.includes(node));
    return owners.flatMap(([node, changes]) =>
        changes.flatMap(({ at, value }, i) => {
            const old = changes[i - 1]?.value;
            const wasHeldUp = run.faults.some(({ started, to }) => started && to <= at && peersOf(run, node).some((peer) => holdingAt(run, peer, to)?.value === value));
            if (!value || !old || value === old || !wasHeldUp) return [];
            const messages = arrivals(run, node, at, value);
            const source = messages.length > 0 ? ` from ${joinedNames(run, messages.map(({ from }) => from))}` : '';
            return [{ at, says: `${nodeName(run, node)} catches up: it gets ${plainValue(value)}${source}${old === 'nil' ? '' : `, which replaces ${old}`}.${deliveryReason(run, node, at, value)}`, messages }];
        }),
    );
}

/** Returns the beats of the log entry of a write: how many logs it reaches, and which of them drop it again. @param {Run} run @param {number} operation @returns {Beat[]} */
export function logBeats(run, operation) {
    const { request, wrote, invoked, completed } = run.operations;
    const says = run.text(request[operation]);
    const copies = replicasOf(run).flatMap(([node, all]) => {
        const changes = all.filter(({ at, value }) => at >= invoked[operation] && value !== null);
        const first = changes.find(({ log }) => log.some((entry) => entry.says === says && !entry.isCommitted));
        const entry = first?.log.findLast((entry) => entry.says === says);
        if (!first || !entry || first.at > completed[operation]) return [];
        const dropped = changes.find(({ at, log }) => at > first.at && log.some(({ index, term }) => index === entry.index && term !== entry.term));
        return [{ node, at: first.at, dropped: dropped?.at }];
    });
    if (wrote[operation] === null || copies.length === 0) return [];

    const [origin, ...others] = copies.sort((a, b) => a.at - b.at);
    const all = peersOf(run, origin.node).length + 1;
    const { at } = others.at(-1) ?? origin;
    const holders = copies.length === all ? `all ${all} logs` : `the log${others.length > 0 ? 's' : ''} of ${joinedNames(run, copies.map(({ node }) => node))}`;
    const verdict = copies.length * 2 > all ? 'A majority has it, so the leader can commit it; the others apply it when they learn of that.' : `${copies.length} of ${all} is no majority, so it is not committed, and changes no value.`;
    /** @type {Beat[]} */
    const beats = [{ at, says: `The write is now in ${holders}. ${verdict}`, messages: others.map(({ node }) => ({ from: origin.node, to: node, label: '', fate: 'arrived' })) }];

    const droppers = copies.filter(({ dropped }) => dropped !== undefined).map(({ node }) => node);
    const end = Math.max(...copies.map(({ dropped }) => dropped ?? -1));
    const leader = peersOf(run, origin.node).find((node) => end >= 0 && conditionOf(run, node, end).leads);
    if (leader === undefined) return beats;
    const overwrites = `The log of the leader ${nodeName(run, leader)} replaces that of ${joinedNames(run, droppers)}: the uncommitted “${says}” is gone there.`;
    return [...beats, { at: end, says: overwrites, messages: droppers.map((to) => ({ from: leader, to, label: '', fate: 'arrived' })) }];
}

/** Says what the owners hold at an instant. @param {Run} run @param {number} at */
export function holdingsSentence(run, at) {
    const held = replicasOf(run).map(([node]) => ({ node, value: holdingAt(run, node, at)?.value })).filter(({ node }) => !run.values?.strangers.includes(node));
    const values = [...new Set(held.flatMap(({ value }) => value ?? []))];
    const parts = values.map((value) => `${plainValue(value)} at ${joinedNames(run, held.filter((it) => it.value === value).map(({ node }) => node))}`);
    return parts.length > 0 ? `In the end, ${run.values?.name} is ${joinedWords(parts)}.` : 'That was the last request.';
}
