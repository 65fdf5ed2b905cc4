// @ts-check
// Changes that leave the file whole: what names a part that is gone, goes with it. The engine says where that is.

/** @typedef {import('./desk.js').Change} Change */

const NAME = 'name in a fault';

/** Places that may go with what they name, the smallest first, and what they are called. @type {[RegExp, string][]} */
const DEPENDENT = [
    [/^\/faults\/\d+\/.*\/(where|groups\/\d+)\/\d+(?=$|\/)/, NAME],
    [/^\/faults\/\d+/, 'fault'],
    [/^\/nemesis\/[^/]+/, 'nemesis'],
    [/^\/hypothesis\/(before|during|always|(during|after)\/hold)\/\d+/, 'expectation'],
    [/^\/hypothesis\/after/, 'expectation'],
    [/^\/network\/links\/\d+/, 'link'],
    [/^\/hosts\/placement\/[^/]+/, 'placement'],
    [/^\/clients\/[^/]+\/prefer/, 'preferred replica'],
    [/^\/services\/[^/]+\/callers\/\d+/, 'permitted caller'],
    [/^\/services\/[^/]+\/handler\/max_wait(ing)?$/, 'limit of waiting'],
    [/^\/(swarm\/vary|sweep\/grid|maybe)\/[^/]+/, 'varied value'],
];

/** So often problems lead to further ones. */
const MOST_ROUNDS = 12;

/**
 * @param {Pick<import('./engine.js').Engine, 'ask'>} engine
 * @param {import('./state.js').Held} held
 * @param {Change[]} changes
 * @returns {Promise<{ changes: Change[], text: string, gone: string[] } | { refused: string }>}
 */
export async function mended(engine, { name, text }, changes) {
    /** @type {string[]} */
    const gone = [];
    const all = [...changes];
    for (let round = 0; ; round++) {
        const reply = await engine.ask({ read: { name, text, changes: all } });
        if (!reply.problems) {
            // A fault without any name that is left has nothing to hit.
            const idle = gone.includes(NAME) ? (JSON.parse(reply.text).faults ?? []).findLastIndex(hitsNothing) : -1;
            if (idle < 0) return { changes: all, text: reply.text, gone };
            all.push({ at: `/faults/${idle}` });
            gone.push('fault');
            continue;
        }
        const places = new Map(reply.problems.map((/** @type {{ at: string }} */ { at }) => dependent(at)));
        // A setting that was just made does not go away silently.
        const isOwn = changes.at(-1)?.value !== undefined && places.has(changes.at(-1)?.at);
        if (places.has('') || isOwn || round === MOST_ROUNDS) return { refused: reply.problems.map(told).join('; ') };
        // The last first: what stands before it keeps its place.
        const sorted = [...places].sort(([a], [b]) => b.localeCompare(a, 'en', { numeric: true }));
        for (const [at, what] of sorted) {
            all.push({ at });
            gone.push(what);
        }
    }
}

/** Whether a list of names in a fault is empty. @param {any} fault */
const hitsNothing = (fault) => /"where":\[\]|"groups":\[(.*,)?\[\]/.test(JSON.stringify(fault));

/** The place that goes because of a problem, and what it is; an empty one if the problem has to be told. @param {string} at @returns {[string, string]} */
function dependent(at) {
    for (const [where, what] of DEPENDENT) {
        const [place] = where.exec(at) ?? [];
        if (place) return [place, what];
    }
    return ['', ''];
}

/** @param {{ says: string, help: string | null }} problem */
function told({ says, help }) {
    return [says, help].filter(Boolean).join(': ');
}

/** What went with a change, in words. @param {string[]} gone */
export function wordsOf(gone) {
    const counts = new Map();
    for (const what of gone.includes('fault') ? gone.filter((what) => what !== NAME) : gone) counts.set(what, (counts.get(what) ?? 0) + 1);
    return [...counts].map(([what, count]) => (count === 1 ? `a ${what}` : `${count} × ${what}`)).join(', ');
}
