// @ts-check
// The structure that a scenario describes: its clients and services, and their calls with the guards.

import { roleOf } from './signs.js';

/**
 * A service, or the clients of one name.
 * @typedef {object} Part
 * @property {string} at its JSON Pointer, which also tells it apart
 * @property {string} name
 * @property {string} kind as the file names it, or `client`
 * @property {import('./signs.js').Role} role
 * @property {number} replicas of each shard; 0 for clients
 * @property {number} shards 0 without the setting
 * @property {any} settings those of its kind; of clients, all
 * @property {Guard[]} guards at its entry
 *
 * @typedef {object} Call
 * @property {string} at its JSON Pointer: that of a step, or of the field that names the other service
 * @property {string} leads the place of the other service's name
 * @property {string} from a pointer of a part
 * @property {string} to
 * @property {'call' | 'work' | 'beside' | 'dead' | 'lock'} sort a request; messages for a worker; a look into a cache beside the called service; dead letters; or the lock around steps
 * @property {string} when the condition of the call, if it has one; of messages, what they are
 * @property {string} [traits] what sets it apart from a plain call
 * @property {string | null} guarded the JSON Pointer of its list of guards, which may be absent
 * @property {Guard[]} guards
 *
 * @typedef {object} Guard
 * @property {string} kind
 * @property {string} at
 * @property {any} settings
 *
 * @typedef {{ parts: Part[], calls: Call[] }} Structure
 */

/**
 * Reads the parts and calls of a scenario.
 * @param {{ services?: any, clients?: any, parameters?: any }} file
 * @param {(name: string, service: any) => { kind: string, replicas: number }} kindOf the kind of a service, and its default number of replicas
 * @returns {Structure}
 */
export function structureOf(file, kindOf) {
    const services = Object.entries(withoutNote(file.services)).map(([name, service]) => partOf(name, service, kindOf(name, service), file.parameters));
    const clients = Object.entries(withoutNote(file.clients)).map(([name, settings]) => clientOf(name, settings));
    const parts = [...clients, ...services];
    const isThere = new Set(parts.map(({ at }) => at));
    return { parts, calls: parts.flatMap(callsOf).filter(({ from, to }) => isThere.has(from) && isThere.has(to)) };
}

/**
 * Returns the structure of a run, with one arrow for all calls between two parts. Parts that exchanged messages without a call
 * that the scenario names, as a protocol of a user's own may, get an arrow too.
 * @param {import('../model.js').Run} run
 * @returns {Structure}
 */
export function structureOfRun(run) {
    const { parts, calls } = structureOf(run.described, (name) => run.services.find((service) => service.name === name) ?? { kind: '', replicas: 1 });
    /** @type {Map<string, Call>} */
    const merged = new Map();
    for (const call of calls) {
        const known = merged.get(`${call.from} ${call.to}`) ?? { ...call, when: '', traits: '', guards: [] };
        known.guards.push(...call.guards.filter(({ kind }) => !known.guards.some((guard) => guard.kind === kind)));
        merged.set(`${call.from} ${call.to}`, known);
    }
    const homes = run.nodes.map(partAt);
    const { from, to, count } = run.messages;
    for (let i = 0; i < count; i++) {
        const [a, b] = [homes[from[i]], homes[to[i]]];
        if (a === b || run.nodes[to[i]]?.service === null || merged.has(`${a} ${b}`) || merged.has(`${b} ${a}`)) continue;
        // The final reads of a run ask the stores directly.
        if (a && b && run.nodes[from[i]].service !== null) merged.set(`${a} ${b}`, unguarded('call', `${a} ${b}`, a, b));
    }
    return { parts, calls: [...merged.values()] };
}

/** Returns the pointer of the part to which a node belongs. @param {import('../model.js').Node} node */
export const partAt = ({ name, service }) => (service === null ? `/clients/${name}` : serviceAt(service));

/** The entries of an object by name, without its notes. @param {any} value @returns {Record<string, any>} */
function withoutNote(value) {
    const { note: _, ...entries } = value ?? {};
    return entries;
}

/** @param {string} name */
const serviceAt = (name) => `/services/${name}`;

/** @param {string} name @param {any} service @param {{ kind: string, replicas: number }} usual @param {any} parameters of the file @returns {Part} */
function partOf(name, service, { kind, replicas }, parameters) {
    const settings = service[kind] ?? {};
    const [at, role] = [serviceAt(name), roleOf(kind)];
    const guards = role === 'handler' ? guardsOf(settings.guards, `${at}/handler/guards`) : [];
    const written = typeof settings.replicas === 'string' ? parameters?.[settings.replicas.slice(1)] : settings.replicas;
    return { at, name, kind, role, settings, replicas: written ?? replicas, shards: service.shards?.count ?? 0, guards };
}

/** @param {string} name @param {any} settings @returns {Part} */
function clientOf(name, settings) {
    return { at: `/clients/${name}`, name, kind: 'client', role: 'client', settings, replicas: 0, shards: 0, guards: [] };
}

/** @param {any} list @param {string} at @returns {Guard[]} */
function guardsOf(list, at) {
    return (Array.isArray(list) ? list : []).map((guard, place) => {
        const kind = typeof guard === 'string' ? guard : (Object.keys(guard).find((key) => key !== 'note') ?? '');
        return { kind, at: `${at}/${place}`, settings: typeof guard === 'string' ? kind : guard[kind] };
    });
}

/** @param {Part} part @returns {Call[]} */
function callsOf({ at, role, kind, settings }) {
    const plain = { from: at, when: '', sort: /** @type {const} */ ('call') };
    if (role === 'client') return [{ ...plain, at: `${at}/calls`, leads: `${at}/calls`, to: serviceAt(settings.calls), guarded: `${at}/guards`, guards: guardsOf(settings.guards, `${at}/guards`) }];
    const own = `${at}/${kind}`;
    if (role === 'cache') return settings.of ? [{ ...plain, at: `${own}/of`, leads: `${own}/of`, to: serviceAt(settings.of), guarded: `${own}/guards`, guards: guardsOf(settings.guards, `${own}/guards`) }] : [];
    if (settings.dead_letters_to) return [unguarded('dead', `${own}/dead_letters_to`, at, serviceAt(settings.dead_letters_to))];
    if (role !== 'handler') return [];
    const { from } = settings;
    const source = from?.queue ?? from?.topic ?? from?.changes ?? from;
    const work = source ? [{ ...unguarded('work', `${own}/from`, serviceAt(source), at), when: from.changes ? 'changes' : from.topic ? `group ${from.group}` : 'messages' }] : [];
    const probes = ['readiness', 'liveness'].flatMap((probe) => [...stepsOf(settings.health?.[probe]?.steps, `${own}/health/${probe}/steps`, `${probe} probe`)]);
    return [...work, ...[...stepsOf(settings.steps, `${own}/steps`), ...probes].flatMap((step) => callsOfStep(at, step))];
}

/** An arrow that has no guards. @param {Call['sort']} sort @param {string} at @param {string} from @param {string} to @returns {Call} */
const unguarded = (sort, at, from, to) => ({ at, leads: at, from, to, sort, when: '', guarded: null, guards: [] });

/** @param {string} from @param {Step} step @returns {Call[]} */
function callsOfStep(from, { at, step, when }) {
    if (step.locked) return [unguarded('lock', at, from, serviceAt(step.locked.by))];
    if (!step.call) return [];
    const call = /** @type {Call} */ ({ at, leads: `${at}/call`, from, to: serviceAt(step.call), sort: 'call', when, traits: traitsOf(step), guarded: `${at}/guards`, guards: guardsOf(step.guards, `${at}/guards`) });
    const beside = step.cache?.service ?? step.cache;
    return beside ? [unguarded('beside', `${at}/cache`, from, serviceAt(beside)), call] : [call];
}

/** The settings of a side call, a saga or a critical section, in a few letters. @param {any} step */
function traitsOf({ as, times, optional, undo, fencing }) {
    const count = typeof times === 'object' ? `${times?.from}–${times?.to}` : times;
    return [as, times && `×${count}`, optional && 'optional', undo && 'undo', fencing && 'fenced'].filter(Boolean).join(' ');
}

/**
 * A step of a handler, wherever it stands.
 * @typedef {{ at: string, step: any, when: string }} Step
 */

/** @param {any} steps @param {string} at @param {string} [when] @returns {Generator<Step>} */
export function* stepsOf(steps, at, when = '') {
    for (const [place, step] of (Array.isArray(steps) ? steps : []).entries()) {
        const here = `${at}/${place}`;
        yield { at: here, step, when };
        for (const [branch, list] of (step.all ?? []).entries()) yield* stepsOf(list, `${here}/all/${branch}`, when);
        if (step.if) {
            yield* stepsOf(step.if.then, `${here}/if/then`, step.if.switch);
            yield* stepsOf(step.if.else, `${here}/if/else`, `no ${step.if.switch}`);
        }
        if (step.locked) yield* stepsOf(step.locked.steps, `${here}/locked/steps`, when);
        if (step.chance) {
            yield* stepsOf(step.chance.then, `${here}/chance/then`, 'by chance');
            yield* stepsOf(step.chance.else, `${here}/chance/else`, 'by chance');
        }
        for (const [name, list] of Object.entries(step.by_endpoint ?? {})) yield* stepsOf(list, `${here}/by_endpoint/${name}`, name);
        if (step.by_request) {
            yield* stepsOf(step.by_request.reads, `${here}/by_request/reads`, 'reads');
            yield* stepsOf(step.by_request.writes, `${here}/by_request/writes`, 'writes');
        }
    }
}
