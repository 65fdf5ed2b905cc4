// @ts-check
// The actions of Break. Each adds a fault to the file, starting at the instant that the page shows.

/**
 * @typedef {import('./desk.js').Desk} Desk
 *
 * What to break: some nodes (a client, a replica, or the replicas of one service), or the links between two sets of nodes.
 * @typedef {{ nodes: string[] } | { between: [string[], string[]] }} Target
 *
 * A fault without its times, with the label and the tooltip of its button.
 * @typedef {{ label: string, says: string, kind: string, settings: Record<string, any> }} Action
 */

/** The lengths of a fault, as in the file and in nanoseconds. @type {Record<string, number>} */
export const LENGTHS = { '500ms': 5e8, '1s': 1e9, '2s': 2e9, '5s': 5e9, '10s': 1e10, '30s': 3e10 };

export const DEFAULT_LENGTH = '2s';

/** The arrivals that a surge can multiply. */
const OPEN_LOOPS = ['constant', 'poisson', 'schedule'];

/** Returns the file in a text, or an empty one while it is not valid JSON. @param {string} text */
export function fileIn(text) {
    try {
        return JSON.parse(text) ?? {};
    } catch {
        return {};
    }
}

/** Returns the nodes of the run that Break changes: in a comparison, the second one. @param {Desk} desk */
export const nodesOf = (desk) => desk.page?.runs.at(-1)?.nodes ?? [];

/** Returns the actions that can have an effect on a target. @param {Desk} desk @param {Target} target @returns {Action[]} */
export function actionsOn(desk, target) {
    const all = nodesOf(desk);
    const known = (/** @type {string[]} */ names) => names.filter((name) => all.some((node) => node.name === name));
    if ('between' in target) {
        const between = target.between.map(known);
        return between.every((side) => side.length > 0) ? onLinks({ between }) : [];
    }
    const where = known(target.nodes);
    const node = all.find(({ name }) => name === where[0]);
    if (!node) return [];
    const others = all.map(({ name }) => name).filter((name) => !where.includes(name));
    // "rest" would mean only the other replicas of the same service.
    const links = where.length === 1 ? { of: where } : { between: [where, others] };
    const cutOff = { label: 'Cut off', says: 'Cuts its links to all other nodes and clients', kind: 'partition', settings: { links } };
    const file = fileIn(desk.held.text);
    if (node.service === null) {
        const isOpenLoop = OPEN_LOOPS.some((kind) => file.clients?.[node.name]?.arrivals?.[kind]);
        const surge = { label: 'Triple the load', says: 'Multiplies its requests by three', kind: 'surge', settings: { where, factor: 3 } };
        return isOpenLoop ? [surge, cutOff] : [cutOff];
    }
    const replicas = all.filter(({ service }) => service === node.service).map(({ name }) => name);
    return [
        { label: 'Crash', says: 'Kills the process; it restarts from its disk', kind: 'crash', settings: { where } },
        { label: 'Pause', says: 'Stops the process, as a long garbage collection does', kind: 'pause', settings: { where } },
        cutOff,
        { label: 'Slow down', says: 'Makes its processor, disk and network ten times slower', kind: 'slow', settings: { where, cpu: 10, disk: 10, network: 10 } },
        ...(file.services?.[node.service]?.handler ? deployments(node.service) : []),
        ...[...switchesOf(file.services?.[node.service])].map(([name, on]) => ({
            label: `Turn ${on ? 'off' : 'on'} ${name}`,
            says: 'Flips this switch at all replicas of the service',
            kind: 'switch',
            settings: { name, ...(on ? {} : { on: true }), where: replicas },
        })),
    ];
}

/** @param {string} service @returns {Action[]} */
function deployments(service) {
    const settings = { where: { all: { of: service } } };
    const drained = { ...settings, drain: { delay: '1500ms' } };
    return [
        { label: 'Deploy', says: 'Kills and restarts all replicas of the service in turn', kind: 'rolling_restart', settings },
        { label: 'Deploy with drain', says: 'Lets each replica finish its work before its restart', kind: 'rolling_restart', settings: drained },
    ];
}

/** @param {{ between: string[][] }} links @returns {Action[]} */
function onLinks(links) {
    return [
        { label: 'Cut the link', says: 'Drops all messages in both directions', kind: 'partition', settings: { links } },
        { label: 'Delay by 200 ms', says: 'Delays each message in both directions', kind: 'latency', settings: { links, add: '200ms' } },
        { label: 'Lose 30%', says: 'Drops three in ten messages in both directions', kind: 'loss', settings: { links, share: '30%' } },
    ];
}

/** Collects the switches among the steps of a service, each with its default position. @param {any} value @param {Map<string, boolean>} found */
function switchesOf(value, found = new Map()) {
    if (typeof value !== 'object' || value === null) return found;
    const name = value.if?.switch;
    if (typeof name === 'string' && !found.has(name)) found.set(name, value.if.on !== false);
    Object.values(value).forEach((inner) => switchesOf(inner, found));
    return found;
}

/** Returns the clock of the picture on the screen: a comparison has its own. @param {Desk} desk */
export function clockOf({ page }) {
    return page && page.shown < page.runs.length ? page.clock : page?.both?.clock;
}

/**
 * Returns the start of a new fault in nanoseconds, rounded to a millisecond.
 * @param {Desk} desk
 * @param {number} [wanted] by default the time of the picture
 */
export function startOfFault(desk, wanted) {
    const run = desk.page?.runs.at(-1);
    if (!run) return 0;
    const at = Math.round((wanted ?? clockOf(desk)?.time ?? run.warmUp) / 1e6) * 1e6;
    // A run goes on after its load has ended, but no fault may start then.
    return at < run.duration ? at : Math.floor((run.duration * 0.9) / 1e6) * 1e6;
}

/** @param {number} nanoseconds */
export const inSeconds = (nanoseconds) => `${(nanoseconds / 1e9).toFixed(2)} s`;

/**
 * Adds the fault to the file, and plays the new run from its start.
 * @param {Desk} desk
 * @param {Action} action
 * @param {number} at in nanoseconds
 * @param {string} length one of LENGTHS
 */
export function inject(desk, { kind, settings }, at, length) {
    // A rollout ends by itself, so its length is the time that each replica is down.
    const lengthField = kind === 'rolling_restart' ? 'down' : 'for';
    const fault = { [kind]: { ...settings, at: `${Number((at / 1e9).toFixed(3))}s`, [lengthField]: length } };
    return desk.change([{ at: '/faults/-', value: fault }], { at, to: at + LENGTHS[length] });
}
