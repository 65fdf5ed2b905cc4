// @ts-check
// Plain sentences for the engine's short descriptions of a failure and of a shrunk scenario.

/** The failure of each check whose name does not say it. @type {Record<string, string>} */
const FAILURES = {
    availability: 'too few requests are answered',
    conflicting_reads: 'reads conflict',
    convergence: 'the replicas do not converge',
    degraded: 'too many answers are degraded',
    determinism: 'two runs with one seed differ',
    doubled: 'writes take effect twice',
    invariants: 'an invariant is violated',
    latency: 'answers take too long',
    linearizable: 'the history is not linearizable',
    liveness: 'the system does not recover in time',
    lost_writes: 'acknowledged writes are lost',
    stale_reads: 'reads are stale',
};

/** Returns a failure such as `safety by lost_writes:db` as a clause. @param {string} failure */
export function failureWords(failure) {
    const [, kind, check, subject, anomaly] = /^(\w+) by ([^:]+?)(?::(.+?))?(?: \((.+)\))?$/.exec(failure) ?? [];
    if (!check) return failure;
    const named = `the check “${check.replaceAll('_', ' ')}”`;
    const isLate = kind === 'liveness' && check === 'lost_writes';
    const what = kind === 'inconclusive' ? `${named} is inconclusive` : isLate ? 'acknowledged writes are not stored in time' : (FAILURES[check] ?? `${named} fails`);
    const details = [subject, anomaly].filter(Boolean).join(', ');
    return details ? `${what} (${details})` : what;
}

/** The settings that shrinking can remove. @type {Record<string, string>} */
const REMOVED = {
    '"hosts"': 'the settings of the machines',
    '"ties"': 'the order of simultaneous events',
    '"scheduling"': 'the scheduling settings',
    '"warm_up"': 'the warm-up',
    '"final_reads"': 'the final reads',
    'between of links': 'the settings of individual links',
};

const listed = (/** @type {string[]} */ items) => new Intl.ListFormat('en-GB').format(items);

/** Splits the story of a shrunk failure into a summary in sentences and the steps of its run. @param {string} story */
export function shrunkWords(story) {
    const [, failure, runs, after, irrelevant, steps] = /^(.+), shrunk in (.+)\nbefore .+\nafter +(.+)\n(?:irrelevant (.+)\n)?\n([^]*)$/.exec(story) ?? [];
    if (!failure) return { summary: '', steps: story };
    const removed = irrelevant?.split('; ').map((part) => REMOVED[part] ?? part.replace(/^(\w+) of links$/, 'the network setting `$1`'));
    const without = removed ? ` These made no difference: ${listed(removed)}.` : '';
    return { summary: `With ${listed(after.split(', '))}, ${failureWords(failure)}.${without} Shrinking took ${runs}.`, steps };
}
