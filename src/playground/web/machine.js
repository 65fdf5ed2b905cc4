// @ts-check
// The machines of a service: their cores, speed, work for each request and limit of connections.

import { element } from '../../report/page/web/bus.js';
import { set, typicalOf } from './acts.js';
import { turned } from './fields.js';
import { valueAt } from './system.js';

/** @type {import('./values.js').Field[]} */
const SIZE = [
    { field: 'cores', sort: 'limit', usual: 1 },
    { field: 'speed', sort: 'choice', usual: 1, of: [0.25, 0.5, 1, 2, 4] },
    { field: 'max_connections', sort: 'limit', usual: null, start: 100 },
];

/** Sets the work of an operation that has none yet. @param {import('./system.js').System} system @param {string} at the place of the host @param {string} operation @param {string} time */
function withWork(system, at, operation, time) {
    return set(system, at, 'work', { ...valueAt(system.file, `${at}/work`), [operation]: time });
}

/**
 * @param {import('./system.js').System} system
 * @param {import('./system.js').Part} part
 * @param {import('./details.js').Meaning} meaning
 * @param {import('./build.js').Do} act
 */
export function machine({ file }, part, meaning, act) {
    const at = `${part.at}/host`;
    const host = valueAt(file, at);
    const size = SIZE.map((field) => turned(field, { key: `host-${field.field}`, value: host?.[field.field], meaning: meaning('host', field.field), set: (value) => act((system) => set(system, at, field.field, value)) }));
    const work = ['read', 'write'].map((operation) => {
        const written = host?.work?.[operation];
        const typical = typicalOf(written, `${at}/work/${operation}`);
        if (written && !typical) return null;
        const change = (/** @type {string} */ time) => act((system) => (typical ? set(system, typical.at, '', time) : withWork(system, at, operation, time)));
        return turned({ field: '', sort: 'duration', usual: '0s' }, { key: `host-work-${operation}`, label: `work for each ${operation}`, value: typical?.value, meaning: meaning('host', 'work'), set: change });
    });
    return element('details', { class: 'entry', open: host !== undefined }, element('summary', {}, 'Machines'), element('div', { class: 'settings' }, ...size, ...work));
}
