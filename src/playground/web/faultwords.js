// @ts-check
// A fault of a scenario file as a line of text.

/** The largest number of names in a list. */
const MOST_NAMES = 4;

/** Settings that do not describe what a fault does. */
const UNTOLD = ['at', 'for', 'note', 'may_miss', 'keep'];

/** The words for a choice of replicas, before the name of their service. @type {Record<string, string>} */
const SELECTORS = {
    all: 'all replicas',
    one: 'one replica',
    leader: 'the leader',
    followers: 'the followers',
    minority: 'a minority',
    majority: 'a majority',
    minority_third: 'less than a third',
};

const spaced = (/** @type {string} */ name) => name.replaceAll('_', ' ');

/** Any value of the file, with the names of its fields. @param {any} value @returns {string} */
function plain(value) {
    if (Array.isArray(value)) return value.map(plain).join(', ');
    if (typeof value !== 'object' || value === null) return String(value);
    return Object.entries(value).map(([key, inner]) => (inner === true ? spaced(key) : `${spaced(key)} ${plain(inner)}`)).join(' ');
}

/** @param {any} selector */
function nodes(selector) {
    if (selector === 'rest') return 'the other replicas';
    if (Array.isArray(selector)) return selector.length > MOST_NAMES ? `${selector.slice(0, MOST_NAMES - 1).join(', ')} and ${selector.length - MOST_NAMES + 1} more` : selector.join(', ');
    const [kind, settings] = Object.entries(selector ?? {})[0] ?? [];
    if (!settings?.of) return plain(selector);
    const which = SELECTORS[kind ?? ''] ?? settings.part ?? `${settings.n} ${settings.n === 1 ? 'replica' : 'replicas'}`;
    return `${which} of ${settings.shard === undefined ? '' : `shard ${settings.shard} of `}${settings.of}`;
}

/** @param {any} links @returns {string} */
function linksInWords(links) {
    if (links === 'all') return 'all links';
    if (Array.isArray(links)) return links.map(linksInWords).join(' and ');
    if (links?.of) return `all links of ${nodes(links.of)}`;
    if (links?.among) return `the links among ${nodes(links.among)}`;
    if (Array.isArray(links?.between)) return links.between.map(nodes).join(' ↔ ');
    return [links?.from, links?.to].map((end) => (end ? nodes(end) : 'all nodes')).join(' → ');
}

/** Returns the nodes or links that a fault hits, and its other settings. @param {string} kind @param {any} settings @returns {[string, any]} */
function split(kind, { where, links, groups, ...rest }) {
    if (Array.isArray(groups)) return [groups.map(nodes).join(' | '), rest];
    if (kind === 'partition' && links?.of) return [`${nodes(links.of)} | all others`, rest];
    if (links) return [linksInWords(links), rest];
    if (where) return [nodes(where), rest];
    const { from, to, ...others } = rest;
    return [from || to ? linksInWords({ from, to }) : '', others];
}

/** @param {string} kind @param {[string, any]} setting */
function settingInWords(kind, [name, value]) {
    if (name === 'factor') return `×${value}`;
    if (kind === 'slow') return `${name} ×${value}`;
    if (kind === 'switch' && name === 'name') return String(value);
    return plain({ [name]: value });
}

/** Returns a text such as `At 5s for 2s: slow shop-0 (cpu ×10)`. @param {any} fault an entry of `faults` */
export function faultInWords(fault) {
    const kind = Object.keys(fault ?? {}).find((key) => typeof fault[key] === 'object' && fault[key]) ?? '';
    const settings = fault?.[kind] ?? {};
    const [target, rest] = split(kind, settings);
    const told = Object.entries(rest).filter(([name]) => !UNTOLD.includes(name)).map((setting) => settingInWords(kind, setting));
    const { at = '0s', for: length } = settings;
    const start = typeof at === 'string' ? `At ${at}` : `On ${plain(at)}`;
    return `${start}${length ? ` for ${plain(length)}` : ''}: ${[spaced(kind), target, told.length > 0 && `(${told.join(', ')})`, fault?.muted === true && '(muted)'].filter(Boolean).join(' ')}`;
}
