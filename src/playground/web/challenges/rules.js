// @ts-check
// The rules of a challenge. They list what a design may change, so a setting that the file format gains later is fixed by default.

/** @typedef {import('./list.js').Challenge} Challenge */

/** The top-level fields that have no effect on the judgement, which chooses its own seeds. */
const FREE = ['$schema', 'title', 'story', 'question', 'answer', 'seed', 'controls', 'services', 'clients'];

/** @type {Record<string, string>} */
const FIXED = { faults: 'The faults are', hypothesis: 'The goals are', network: 'The network is' };

/** The kinds of service that a design may add. */
const ADDABLE = ['handler', 'cache', 'queue'];

/** The settings of a call that leave it a required call with the caller's own request. */
export const CALL_SETTINGS = ['guards', 'balance', 'pool', 'cache', 'reads'];

/** Returns a value as a text that does not depend on notes or on the order of fields. @param {any} value */
function canonical(value) {
    const sorted = (/** @type {any} */ inner) => (inner?.constructor === Object ? Object.fromEntries(fieldsOf(inner).sort().map((field) => [field, inner[field]])) : inner);
    return JSON.stringify(value, (_, inner) => sorted(inner));
}

/** @param {any} object */
const fieldsOf = (object) => Object.keys(object ?? {}).filter((field) => field !== 'note');

/** Returns the first field in which two objects differ. @param {any} given @param {any} own @param {string[]} except */
function difference(given, own, except) {
    return [...fieldsOf(given), ...fieldsOf(own)].find((field) => !except.includes(field) && canonical(given?.[field]) !== canonical(own?.[field]));
}

/**
 * Returns the first rule that a design breaks, as a sentence; an empty text if it breaks none.
 * @param {Challenge} challenge
 * @param {any} file a scenario, which the engine may not have checked yet
 */
export function brokenRule(challenge, file) {
    const given = JSON.parse(challenge.text);
    const field = difference(given, file, FREE);
    if (field) return `${FIXED[field] ?? `The setting “${field}” is`} fixed in a challenge.`;
    const routes = new Routes(given.services, file.services ?? {});
    for (const name of [...fieldsOf(given.clients), ...fieldsOf(file.clients)]) {
        const [theirs, own] = [given.clients[name], file.clients?.[name]];
        if (!theirs || !own || difference(theirs, own, ['calls'])) return 'The clients and their load are fixed in a challenge.';
    }
    const broken = [...new Set([...fieldsOf(given.services), ...fieldsOf(file.services)])].map((name) =>
        name in given.services ? ofGivenService(name, given.services[name], challenge.open[name], routes) : ofAddedService(name, file.services[name]),
    );
    const astray = fieldsOf(given.clients).find((name) => !routes.leads(file.clients[name].calls, given.clients[name].calls));
    return broken.find(Boolean) ?? (astray ? `Every request of ${astray} has to reach ${given.clients[astray].calls}.` : '');
}

/** @param {string} name @param {any} given @param {string[]} open @param {Routes} routes */
function ofGivenService(name, given, open, routes) {
    const [kind] = fieldsOf(given);
    const own = routes.services[name];
    if (!own) return `${name} is part of the challenge, and has to stay.`;
    if (!own[kind]) return `The kind of ${name} is fixed in this challenge.`;
    if (difference(given, own, [kind])) return `The machines of ${name} are fixed in this challenge.`;
    const setting = difference(given[kind], own[kind], [...open, 'steps']);
    if (setting) return `The setting “${setting.replaceAll('_', ' ')}” of ${name} is fixed in this challenge.`;
    return routes.follow(given[kind].steps, own[kind].steps) ? '' : `${name} has to do its work and make its calls. You may guard a call, or lead it through a cache, a queue or a service.`;
}

/** @param {string} name @param {any} service */
function ofAddedService(name, service) {
    const fields = fieldsOf(service);
    if (!fields.some((field) => ADDABLE.includes(field))) return 'In a challenge you can add services, caches and queues, but nothing else.';
    return fields.length > 1 ? `${name} runs on standard machines in a challenge. You can change their number.` : '';
}

/** Decides whether requests still get to the services of the starting design. */
class Routes {
    /** @param {any} given the services of the starting design @param {any} services those of the design */
    constructor(given, services) {
        this.given = given;
        this.services = services;
    }

    /**
     * Whether every request to a service is passed on to the target, through added services only.
     * @param {string} name
     * @param {string} target
     * @param {string[]} path the services passed so far
     * @returns {boolean}
     */
    leads(name, target, path = []) {
        if (name === target) return true;
        if (name in this.given || path.includes(name)) return false;
        const { cache, queue, handler } = this.services[name] ?? {};
        const further = [...path, name];
        if (cache) return Boolean(cache.of) && this.leads(cache.of, target, further);
        if (handler) return this.passOn(handler.steps, target, further);
        const takesFromIt = (/** @type {any} */ from) => (from?.queue ?? from) === name;
        const workers = queue ? fieldsOf(this.services).filter((other) => takesFromIt(this.services[other]?.handler?.from)) : [];
        return workers.length > 0 && workers.every((worker) => this.leads(worker, target, further));
    }

    /** Whether steps take time and then pass each request on to the target, once. @param {any[] | undefined} steps @param {string} target @param {string[]} path @returns {boolean} */
    passOn(steps, target, path) {
        const [step, ...others] = (Array.isArray(steps) ? steps : []).filter((step) => step?.work === undefined && step?.wait === undefined);
        if (!step || others.length > 0) return false;
        if (step.by_request) return [step.by_request.reads, step.by_request.writes].every((branch) => this.passOn(branch, target, path));
        return Boolean(step.call) && !difference({}, step, ['call', ...CALL_SETTINGS]) && this.leads(step.call, target, path);
    }

    /** Whether steps are those of the starting design, apart from the way that their calls take. @param {any[]} given @param {any[]} own @returns {boolean} */
    follow(given = [], own = []) {
        const matches = (/** @type {any} */ step, /** @type {number} */ place) => {
            if (step.call) return this.passOn([own[place]], step.call, []);
            if (step.by_request) return ['reads', 'writes'].every((branch) => this.follow(step.by_request[branch], own[place]?.by_request?.[branch]));
            return canonical(step) === canonical(own[place]);
        };
        return given.length === own?.length && given.every(matches);
    }
}
