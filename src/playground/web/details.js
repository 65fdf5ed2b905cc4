// @ts-check
// What is chosen in the picture, and what can be done with it.

import { element } from '../../report/page/web/bus.js';
import { callAlso, changeKind, efforts, putCacheBefore, putQueueBefore, putServiceBefore, redirected, remove, set, turnSafeguard } from './acts.js';
import { deed, picked, turned } from './fields.js';
import { guardList } from './guardlist.js';
import { AT_ENTRY, GUARDS, spoken } from './guards.js';
import { SETTINGS, STORES } from './kinds.js';
import { load } from './load.js';
import { machine } from './machine.js';
import { valueAt } from './system.js';

/**
 * @typedef {import('./system.js').System} System
 * @typedef {import('./system.js').Part} Part
 * @typedef {import('./system.js').Call} Call
 * @typedef {import('./build.js').Do} Do
 * @typedef {(kind: string, field: string) => string | undefined} Meaning what the schema says of a field
 */

/** @param {string} name @param {string} says @param {...(Node | string | null | false)} rest */
function headed(name, says, ...rest) {
    return [element('h3', {}, name, ' ', element('span', { class: 'quiet' }, says)), ...rest];
}

/** @param {System} system @param {Part} part @param {Meaning} meaning @param {Do} act */
export function detailsOfPart(system, part, meaning, act) {
    const { at, name, kind, role, settings } = part;
    const others = system.parts.filter((other) => other.role !== 'client' && other !== part).map((other) => other.name);
    const away = deed('remove', 'Remove', () => act((system) => remove(system, part)), `Takes ${name} out of the file, and updates the references to it`);
    if (role === 'client') return headed(name, 'clients', ...load(system, part, act), element('p', { class: 'deeds' }, away));
    const own = `${at}/${kind}`;
    const turnedSetting = (/** @type {import('./values.js').Field} */ field) =>
        turned(field, { key: field.field, value: settings[field.field], meaning: meaning(kind, field.field), set: (value) => act((system) => set(system, own, field.field, value)) });
    const kinds = turned({ field: 'kind', sort: 'choice', usual: kind, of: Object.keys(STORES) }, { key: 'kind', value: kind, meaning: meaning(kind, ''), set: (next) => act(() => changeKind(part, next)) });
    const times = role !== 'handler' ? [] : efforts(part).map(({ kind, when, at, value }) => turned({ field: '', sort: 'duration', usual: value }, { key: at, label: `${kind}${when ? ` for ${when}` : ''}`, value, set: (next) => act((system) => set(system, at, '', next)) }));
    const further = role !== 'handler' || others.length === 0 ? null : picked('calls', 'Also call …', others, (other) => act(() => callAlso(part, other)));
    return headed(
        name,
        spoken(kind),
        element('div', { class: 'settings' }, role === 'store' && STORES[kind] ? kinds : null, ...times, ...(SETTINGS[kind] ?? []).filter(({ needs }) => !needs || needs in settings).map(turnedSetting)),
        unanswered(system, part),
        uncalled(system, part, act),
        ...safeguards(part, meaning, act),
        machine(system, part, meaning, act),
        element(
            'p',
            { class: 'deeds' },
            deed('service-before', 'Put a service in front', () => act((system) => putServiceBefore(system, part)), 'Callers ask it, and it passes their requests on'),
            role !== 'queue' && deed('cache-before', 'Put a cache before it', () => act((system) => putCacheBefore(system, part)), 'It answers reads from memory for a while'),
            role !== 'queue' && deed('queue-before', 'Put a queue before it', () => act((system) => putQueueBefore(system, part)), 'It captures the writes, and workers bring them on'),
            further,
            away,
        ),
        role === 'handler' && element('details', { class: 'entry', open: part.guards.length > 0 }, element('summary', {}, 'Guards at its entry'), ...guardList(part.guards, `${own}/guards`, AT_ENTRY, act)),
    );
}

/** A part that stands alone, and who could call it. @param {System} system @param {Part} part @param {Do} act */
function uncalled({ parts, calls }, part, act) {
    if (calls.some(({ to }) => to === part.at)) return null;
    const callers = parts.filter((other) => other !== part && (other.role === 'client' || other.role === 'handler'));
    const call = (/** @type {string} */ name) => {
        const caller = /** @type {Part} */ (callers.find((other) => other.name === name));
        act(() => (caller.role === 'client' ? { changes: [{ at: `${caller.at}/calls`, value: part.name }] } : callAlso(caller, part.name)));
    };
    return element('p', { class: 'deeds' }, 'Nothing calls it yet. ', picked('called-by', 'Let it be called by …', callers.map(({ name }) => name), call));
}

/** Operations that a store does not know, although its clients ask for them. @param {System} system @param {Part} part */
function unanswered({ parts }, { name, kind, role }) {
    if (role !== 'store') return null;
    const asked = parts.filter(({ role, settings }) => role === 'client' && settings.calls === name).flatMap(({ settings }) => Object.keys(settings.operations ?? {}));
    const unknown = [...new Set(asked)].filter((operation) => STORES[kind] && !['script', 'note', ...STORES[kind]].includes(operation));
    return unknown.length > 0 && element('p', { class: 'wrong' }, `It does not answer ${unknown.map(spoken).join(', ')}: these operations fail.`);
}

/** The safeguards of a store, as the schema names and explains them. @param {Part} part @param {Meaning} meaning @param {Do} act */
function safeguards(part, meaning, act) {
    const all = [...(meaning(part.kind, 'without') ?? '').matchAll(/`(\w+)` \(([^)]*)\)/g)];
    if (all.length === 0) return [];
    const without = part.settings.without ?? [];
    const one = (/** @type {string[]} */ [, name, does]) => {
        const box = element('input', { type: 'checkbox', checked: !without.includes(name), 'data-key': `safeguard-${name}`, onchange: () => act(() => turnSafeguard(part, name)) });
        return element('label', { class: 'safeguard' }, box, element('span', {}, element('b', {}, spoken(name)), `: ${does}`));
    };
    return [element('details', { class: 'entry', open: without.length > 0 }, element('summary', {}, without.length > 0 ? `Safeguards, without ${without.length}` : 'Safeguards'), ...all.map(one))];
}

/** @param {System} system @param {Call} call @param {Do} act */
export function detailsOfCall(system, call, act) {
    const [from, to] = [call.from, call.to].map((at) => /** @type {Part} */ (system.parts.find((part) => part.at === at)));
    const arrow = `${from.name} → ${to.name}`;
    if (call.sort === 'beside') return headed(arrow, 'a cache beside the service', element('p', {}, 'It is asked first, then the service, whose answer is put into it.'), element('p', { class: 'deeds' }, deed('remove', 'Do without it', () => act(() => ({ changes: [{ at: call.at }] })))));
    if (call.sort === 'work') return headed(arrow, 'messages', element('p', {}, `${to.name} takes its work from the queue. What it does not acknowledge in time is given out again.`), atOnce(to, act));
    const others = system.parts.filter((part) => part.role !== 'client' && part !== from).map(({ name }) => name);
    const leads = turned({ field: 'calls', sort: 'choice', usual: to.name, of: others }, { key: 'calls', value: to.name, set: (name) => act(() => ({ changes: [redirected(call, name)] })) });
    const pool = from.role === 'handler' && turned({ field: 'pool', sort: 'limit', usual: null, start: 10 }, { key: 'pool', label: 'pooled connections', value: valueAt(system.file, call.at).pool, set: (size) => act((system) => set(system, call.at, 'pool', size)) });
    const isAlone = from.role === 'client' && !from.settings.guards;
    const away = from.role === 'handler' && deed('remove', 'Remove this call', () => act(() => ({ changes: [{ at: call.at }] })));
    return headed(
        arrow,
        call.when ? `a call for ${call.when}` : 'a call',
        element('div', { class: 'settings' }, leads, pool),
        isAlone && element('p', { class: 'quiet' }, `Without guards, ${from.name} make up to ${from.settings.attempts ?? 5} attempts.`),
        ...guardList(call.guards, /** @type {string} */ (call.guarded), Object.keys(GUARDS), act),
        away && element('p', { class: 'deeds' }, away),
    );
}

/** How many messages a worker has at once. @param {Part} worker @param {Do} act */
function atOnce({ at, settings }, act) {
    const { from } = settings;
    const queue = from.queue ?? from;
    const change = (/** @type {number} */ value) => (typeof from === 'object' ? { at: `${at}/handler/from/at_once`, value } : { at: `${at}/handler/from`, value: { queue, at_once: value } });
    return turned({ field: 'at_once', sort: 'count', usual: 1 }, { key: 'at_once', value: from.at_once, set: (value) => act(() => ({ changes: [change(value)] })) });
}
