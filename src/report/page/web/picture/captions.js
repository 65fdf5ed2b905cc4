// @ts-check
// The few words in the picture: the active faults, and the current step of a followed request.

import { nodeName, operationWords, timeWords } from '../model.js';
import { legWords } from '../requests.js';
import { spoken } from './signs.js';
import { whereabouts } from './traffic.js';

/** The names of faults that are not in common use. @type {Record<string, string>} */
const FAULT_NAMES = { partition: 'network partition', clog: 'the network holds messages back', flapping: 'flapping links', loss: 'packet loss', connections: 'connections break' };

/** @param {import('../model.js').Run} run @param {import('../model.js').Fault} fault */
export function faultCaption(run, { kind, targets, cuts, holds, settings }) {
    if (kind === 'surge' && settings?.factor) return `load × ${settings.factor}`;
    const name = FAULT_NAMES[kind] ?? spoken(kind);
    if (cuts.length > 0 || holds.length > 0 || kind === 'connections' || targets.length === 0) return name;
    return `${name}: ${targets.length > 3 ? `${targets.length} nodes` : targets.map((node) => nodeName(run, node)).join(', ')}`;
}

/** @param {import('../model.js').Run} run @param {import('./journeys.js').Journey} journey @param {number} time */
export function journeyCaption(run, journey, time) {
    const { operation, start, answered, end, outcome } = journey;
    const ending = `${operationWords(run, operation)}${outcome === 'wrong' ? ', a wrong answer' : ''}, after ${timeWords(answered - start, (answered - start) / 100)}`;
    const { moving, resting } = whereabouts(journey, time);
    const hop = moving.find(({ cargo }) => cargo !== 'copy') ?? moving[0];
    if (time >= end || (time >= answered && !hop && resting.length === 0)) return ending;
    const [from, to] = hop ? [nodeName(run, hop.from), nodeName(run, hop.to)] : [];
    const verb = hop && { request: 'asks', copy: 'messages', answered: 'answers', poor: 'answers', wrong: 'answers', failed: 'returns an error to' }[hop.cargo];
    const step = hop?.stretch === 'held' ? 'the network holds the message' : hop ? `${from} ${verb} ${to}` : resting[0] ? legWords(run, resting[0]) : `${nodeName(run, journey.client)} waits`;
    return `${run.text(run.operations.request[operation])}: ${step}`;
}
