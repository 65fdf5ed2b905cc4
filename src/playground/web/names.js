// @ts-check
// Names that a scenario defines, and where the file expects which of them.

import { child, within } from './syntax.js';

/** @typedef {import('./syntax.js').Value} Value */
/** @typedef {'service' | 'replica' | 'client' | 'zone' | 'switch' | 'queue' | 'cache' | 'topic' | 'lock' | 'primary_replica' | 'endpoint' | 'group'} Sort */

/**
 * Which names stand at a place that takes one, told by its path and its description; the first that fits counts.
 * @type {[RegExp, Sort[]][]}
 */
const EXPECTED = [
    [/^\/faults\/\d+\/(id|nemesis) /, []],
    [/\/(zones|placement\/[^/]+)\/\d+ |\/zone /, ['zone']],
    [/\/callers\/\d+ /, ['client', 'service']],
    [/\/switch\/name |\/if\/switch /, ['switch']],
    [/\/endpoint /, ['endpoint']],
    [/\/(agree|same_values)\/stores\/\d+ /, ['service']],
    [/\/from\/queue |\/handler\/from |\/dead_letters_to /, ['queue']],
    [/\/cache(\/service)? /, ['cache']],
    [/\/from\/topic /, ['topic']],
    [/\/from\/changes /, ['primary_replica']],
    [/\/locked\/by /, ['lock']],
    [/\/group /, ['group']],
    [/^\/clients\/.* The replica|\/taken_by /, ['replica']],
    [/\/surge\/where\/\d+ /, ['client']],
    [/ The service .*or, .*a client/, ['service', 'client']],
    [/\/against | (The|Another) service/, ['service']],
    [/ /, ['replica', 'client']],
];

/** Most replicas that are named one by one. */
const MOST_REPLICAS = 12;

/**
 * @param {Value | null} root
 * @param {Sort} sort
 * @param {(kind: string) => number} usual the number of replicas of a kind of service that does not say it
 * @returns {string[]}
 */
function namesOf(root, sort, usual) {
    const keys = (/** @type {Value | null} */ value) => (value?.parts ?? []).flatMap(({ key }) => (key && key.text !== 'note' ? [key.text] : []));
    const services = child(root, 'services');
    const isOf = (/** @type {string} */ kind) => (/** @type {string} */ name) => keys(child(services, name)).includes(kind);
    switch (sort) {
        case 'service': return keys(services);
        case 'client': return keys(child(root, 'clients'));
        case 'zone': return keys(child(child(root, 'hosts'), 'zones'));
        case 'queue': case 'cache': case 'topic': case 'lock': case 'primary_replica': return keys(services).filter(isOf(sort));
        case 'switch': case 'group': return [...within(services)].filter(({ path }) => path.at(-1) === sort).map(({ value }) => value.text);
        case 'endpoint': return [...within(root)].filter(({ path }) => /^(by_endpoint|endpoints)$/.test(String(path.at(-1)))).flatMap(({ value }) => keys(value));
        case 'replica': return keys(services).flatMap((name) => {
            const service = child(services, name);
            const kind = keys(service).find((kind) => usual(kind) > 0) ?? '';
            const number = (/** @type {string[]} */ ...path) => {
                const text = path.reduce(child, service)?.text;
                return Number(text?.startsWith('$') ? child(child(root, 'parameters'), text.slice(1))?.text : text);
            };
            const count = ((number(kind, 'replicas') || usual(kind) || 1) + (number(kind, 'failover', 'witnesses') || 0)) * (number('shards', 'count') || 1);
            return Array.from({ length: Math.min(count, MOST_REPLICAS) }, (_, i) => `${name}-${i}`);
        });
    }
}

/**
 * The names that may stand at a place.
 * @param {Value | null} root
 * @param {(string | number)[]} path
 * @param {string} description
 * @param {(kind: string) => number} usual
 * @returns {{ name: string, sort: Sort }[]}
 */
export function namesAt(root, path, description, usual) {
    const place = `/${path.join('/')} ${description}`;
    const sorts = EXPECTED.find(([where]) => where.test(place))?.[1] ?? [];
    return sorts.flatMap((sort) => [...new Set(namesOf(root, sort, usual))].map((name) => ({ name, sort })));
}
