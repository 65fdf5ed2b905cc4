// @ts-check
// The words of the sandbox: one sentence for each turn, and the short form of its result.

import { joinedWords } from '../../../report/page/web/narration/requests.js';

/**
 * @typedef {import('./turns.js').Turn} Turn
 * @typedef {import('./turns.js').Request} Request
 */

/** Returns the result of a request in a few words. @param {Turn} turn @param {Request} request */
export function resultWords({ ends }, { isWrite, isRefused, value }) {
    if (ends === 'error') return isRefused ? '✕ refused' : '✕ error';
    if (ends === 'stale') return `old: ${value}`;
    return isWrite ? `✓ ${value} saved` : `✓ ${value}`;
}

/** Returns the entry of a turn in the list of actions. @param {Turn} turn */
export function actionWords({ request, wall }) {
    if (!request) return wall ? 'Wall up' : 'Wall down';
    return `${request.person} ${request.isWrite ? 'writes' : 'reads'}`;
}

/** @param {string[]} values of all replicas @param {string} value */
function holdersClause(values, value) {
    const count = values.filter((held) => held === value).length;
    if (count === values.length) return `${count === 2 ? 'both' : `all ${count}`} replicas hold it`;
    return `${count} of the ${values.length} replicas ${count === 1 ? 'holds' : 'hold'} it`;
}

/** @param {Turn} turn @param {Turn[]} earlier @param {string} about how the store works */
function healingSentence({ values }, earlier, about) {
    const distinct = [...new Set(values)];
    if (distinct.length > 1)
        return `The wall is down, and the replicas still hold ${joinedWords(distinct)}. ${about || 'Try what a read returns now.'}`;

    // A conflict is a saved value that the other side overwrote without having seen it.
    const parted = earlier.slice(earlier.findLastIndex(({ wall }) => !wall) + 1);
    const saved = parted.flatMap(({ request, ends }) => (request?.isWrite && ends === 'ok' ? [request] : []));
    const winner = saved.find(({ value }) => value === distinct[0]);
    const loser = winner && saved.findLast(({ person }) => person !== winner.person);
    const loss = loser ? `, so ${loser.person}'s ${loser.value} is gone` : '';
    return `The wall is down, and all replicas hold ${distinct[0]}${loss}.`;
}

/** @param {Turn} turn @param {Request} request @param {number} reachable the replicas on the person's side */
function errorSentence({ wall, values }, { person, isWrite, isRefused, value }, reachable) {
    const subject = `${person}'s ${isWrite ? `write of ${value}` : 'read'}`;
    const doubt = isWrite && !isRefused ? ', though it may still take effect' : '';
    const reason = wall ? `: the wall leaves ${person} only ${reachable} of the ${values.length} replicas` : '';
    return `${subject} ${isRefused ? 'is refused' : 'ends in an error'}${doubt}${reason}.`;
}

/** @param {Turn} turn @param {Request} request @param {string[]} ownSide the values on the person's side */
function readSentence({ ends, wall, lastWrite }, { person, value, quorum }, ownSide) {
    if (!lastWrite) return `${person} reads ${value}.`;

    const write = `${lastWrite.person}'s ${lastWrite.value}`;
    const shared = quorum.filter((node) => lastWrite.quorum.includes(node)).sort();
    if (ends === 'stale') {
        const reads = `${person} reads ${value === 'nothing' ? value : `the old value ${value}`}`;
        if (wall && !ownSide.includes(lastWrite.value))
            return `${reads}, because ${write} is not on this side of the wall.`;
        return `${reads}${shared.length === 0 ? `: no replica that answered had confirmed ${write}` : `, although ${write} was saved`}.`;
    }

    if (value !== lastWrite.value) return `${person} reads ${value}; the last write that was confirmed is ${write}.`;
    const overlap = `: ${joinedWords(shared.map((node) => `store-${node}`))} confirmed that write and also answered this read`;
    return `${person} reads the last saved value, ${value}${shared.length > 0 ? overlap : ''}.`;
}

/** Says what happened in the last of some turns. @param {Turn[]} turns @param {number} replicasWithBob @param {string} about how the store works */
export function turnSentence(turns, replicasWithBob, about) {
    const turn = turns[turns.length - 1];
    const { request, values, wall, ends } = turn;
    if (!request && wall) return 'The wall is up: the network is partitioned, and no message gets across.';
    if (!request) return healingSentence(turn, turns.slice(0, -1), about);

    const ownSide = request.person === 'Alice' ? values.slice(0, -replicasWithBob) : values.slice(-replicasWithBob);
    if (ends === 'error') return errorSentence(turn, request, ownSide.length);
    if (!request.isWrite) return readSentence(turn, request, ownSide);

    // A store with version vectors may hold the value only beside another one.
    const holders = values.includes(request.value) ? `, and ${holdersClause(values, request.value)}` : '';
    return `${request.person} has saved ${request.value}${holders}.`;
}
