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
