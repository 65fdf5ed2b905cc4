// @ts-check
// The system that a scenario file describes: its clients and services, and their calls with the guards.

import { structureOf } from '../../report/page/web/picture/parts.js';

/**
 * @typedef {import('../../report/page/web/picture/parts.js').Part} Part
 * @typedef {import('../../report/page/web/picture/parts.js').Call} Call
 * @typedef {import('../../report/page/web/picture/parts.js').Guard} Guard
 * @typedef {import('../../report/page/web/picture/parts.js').Structure & { file: any, schema: import('./schema.js').Schema }} System
 */

/** What a text describes, or null if it is no scenario yet. @param {string} text @param {import('./schema.js').Schema} schema @returns {System | null} */
export function systemOf(text, schema) {
    const kindOf = (/** @type {string} */ _, /** @type {any} */ service) => {
        const kind = schema.kinds().find((kind) => kind in service) ?? '';
        return { kind, replicas: schema.replicasOf(kind) };
    };
    try {
        const file = JSON.parse(text);
        return { file, schema, ...structureOf(file, kindOf) };
    } catch {
        return null;
    }
}

/** The value at a pointer; names of scenarios need no escapes. @param {any} file @param {string} at */
export function valueAt(file, at) {
    return at.split('/').slice(1).reduce((value, key) => value?.[key], file);
}

/**
 * Returns the pointer to the place that the user chose in one file, after earlier actions have made another of it. Elements of
 * lists may have moved. It returns null if one on the way is gone.
 * @param {string} at @param {any} seen @param {any} present
 * @returns {string | null}
 */
export function relocated(at, seen, present) {
    const [, key, rest] = /^\/([^/]*)(.*)$/.exec(at) ?? [];
    if (key === undefined || seen?.[key] === undefined) return at;

    let place = key;
    if (Array.isArray(seen)) {
        const texts = Array.isArray(present) ? present.map((it) => JSON.stringify(it)) : [];
        const wanted = JSON.stringify(seen[Number(key)]);
        const found = texts[Number(key)] === wanted ? Number(key) : texts.indexOf(wanted);

        // If the list is as long as before, the element was edited where it stands.
        if (found >= 0) place = String(found);
        else if (texts.length !== seen.length) return null;
    }
    const inner = relocated(rest, seen[key], present?.[place]);
    return inner === null ? null : `/${place}${inner}`;
}
