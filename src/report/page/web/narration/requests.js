// @ts-check
// The beats of a narration that belong to one request: its calls, its delayed and lost messages, and its answer.

import { exchangesOf } from '../exchanges.js';
import { coordinationOf, holdingAt, logAt, plainValue } from '../holdings.js';
import { nodeName, splitLabel, timeWords } from '../model.js';

/**
 * @typedef {import('../model.js').Run} Run
 * @typedef {import('../model.js').Leg} Leg
 * @typedef {import('../exchanges.js').Exchange} Exchange
 * @typedef {import('../picture/messages.js').ShownMessage} ShownMessage
 *
 * One thing that happens. A change of the value on `node` (`isChange`) that comes next joins the beat. `lasting` are messages that stay
 * in the picture of later beats until they arrive. `explained` are the replicas whose new value the sentence accounts for.
 * A beat with a `gist`, which is one clause without a full stop, decides the outcome. If it `isRoutine`, it does so only together with the
 * change that joins it.
 * @typedef {{ at: number, says: string, node?: number, messages?: ShownMessage[], lasting?: (ShownMessage & { until: number })[], answers?: number,
 *   isChange?: boolean, isHindered?: boolean, explained?: number[], gist?: string, isRoutine?: boolean }} Beat
 */

/** A message is delayed if it takes this many times the usual latency. */
const DELAY_FACTOR = 8;

/** Returns the words of a deciding beat that needs only one clause. @param {string} gist */
export const decisive = (gist) => ({ says: `${gist}.`, gist });

/** @param {string} value */
const valueOrNothing = (value) => (value === 'nil' ? 'nothing' : value);

/** Joins words as in "a, b and c". @param {string[]} words */
export const joinedWords = (words) => (words.length > 1 ? `${words.slice(0, -1).join(', ')} and ${words.at(-1)}` : (words[0] ?? ''));

/** @param {Run} run @param {number[]} nodes */
export const joinedNames = (run, nodes) => joinedWords([...new Set(nodes)].sort((a, b) => a - b).map((node) => nodeName(run, node)));

/** Returns the other replicas of a node's service, or of its shard. @param {Run} run @param {number} node */
export function peersOf({ nodes }, node) {
    return nodes.flatMap(({ service, shard }, other) => (other !== node && service === nodes[node].service && shard === nodes[node].shard ? [other] : []));
}

/** Returns the messages that a replica received from its peers in a span of time, in the order of arrival. @param {Run} run @param {number} node @param {number} since @param {number} until */
export function receivedFromPeers(run, node, since, until) {
    const { from, to, ended, fate, count } = run.messages;
    const peers = peersOf(run, node);
    const all = Array.from({ length: count }, (_, i) => i).filter((i) => to[i] === node && fate[i] === 0 && since <= ended[i] && ended[i] <= until && peers.includes(from[i]));
    return all.map((i) => ({ from: from[i], at: ended[i], event: run.messages.event[i] })).sort((a, b) => a.at - b.at);
}

/** Returns the kind and the content of the message that an event delivers or loses. @param {Run} run @param {number} event */
export const messageOfEvent = (run, event) => splitLabel(run.text(run.events.label[event]));

/** Returns the entry of a write in a replica's log, unless the replica knows it to be committed. @param {Run} run @param {number} operation @param {number} node @param {number} at */
function uncommittedEntry(run, operation, node, at) {
    const says = run.text(run.operations.request[operation]);
    return logAt(run, node, at).find((entry) => entry.says === says && !entry.isCommitted);
}

/** @param {Run} run @param {import('../model.js').Requested} request @param {number} number its place in the narration, from 1 @returns {Beat[]} */
export function requestBeats(run, { operation, legs }, number) {
    const all = legs.filter(({ kind }) => kind === 'call').sort((a, b) => a.start - b.start).map((leg) => ({ leg, exchange: exchangeOfLeg(run, leg) }));
    // A redirect is no news, unless the replica had first passed the request on.
    const wasTakenUp = (/** @type {Leg} */ call) => legs.some(({ kind, node, start, peer }) => kind === 'message' && node === call.peer && peer !== call.node && call.start < start && start < call.end);
    const calls = all.filter(({ leg, exchange }) => !exchange?.reply?.isRedirect || wasTakenUp(leg));
    const last = calls.findLast(({ leg }) => leg.parent === null);
    const beats = calls.flatMap(({ leg, exchange }, place) => {
        const earlier = calls.slice(0, place).filter((other) => other.leg.parent === leg.parent && other.exchange?.request === exchange?.request);
        const isRetry = earlier.some((other) => other.leg.failure && other.leg.end <= leg.start);
        return callBeats(run, leg, exchange, { number, isRetry, isLast: leg === last?.leg });
    });
    // A call that is repeated with the same result, as by a replica that polls for a lock, is told once.
    const distinct = beats.filter(({ says }, place) => says !== beats[place - 1]?.says);
    return [...distinct, ...hinderedBeats(run, operation, legs), answerBeat(run, operation, legs, last?.exchange, number)];
}

/** Returns the call of a leg. A node may send several at one instant. @param {Run} run @param {Leg} leg */
function exchangeOfLeg(run, { node, peer, start, end, said }) {
    const sent = exchangesOf(run).filter(({ from, to, sent, kind }) => from === node && to === peer && sent === start && kind === said);
    return sent.find(({ reply }) => reply?.arrived === end) ?? sent.at(0);
}

/** @param {Run} run @param {Leg} leg @param {Exchange | undefined} exchange @param {{ number: number, isRetry: boolean, isLast: boolean }} place @returns {Beat[]} */
function callBeats(run, leg, exchange, { number, isRetry, isLast }) {
    const { node: from, peer: to } = leg;
    const isOwn = leg.parent === null;
    const hasOneClient = run.nodes.filter(({ service }) => service === null).length === 1;
    const caller = isOwn ? `Request ${number}: ${hasOneClient ? 'a client' : `the client ${nodeName(run, from)}`}` : nodeName(run, from);
    const [callee, label, reply] = [nodeName(run, to), plainValue(exchange?.request ?? leg.said), exchange?.reply];
    const asks = `${caller} ${isRetry ? 'retries, and asks' : 'asks'} ${callee} to ${leg.said === 'transaction' ? 'run the ' : ''}${label}`;
    const arrived = exchange?.arrived ?? null;
    if (arrived === null) {
        const isDown = run.lanes[to].down.some((down) => down.from <= leg.end && leg.start < down.to);
        return [{ at: leg.start, ...decisive(`${asks}, but ${isDown ? `${callee} is down` : 'the request does not arrive'}`), messages: [{ from, to, label, fate: 'lost' }] }];
    }
    const fails = { at: leg.end, ...decisive(`The call from ${nodeName(run, from)} to ${callee} fails (${leg.error ?? leg.failure})`) };
    if (leg.failure && arrived > leg.end) {
        return [
            { at: leg.start, ...decisive(`${asks}, but the request is held up`), lasting: [{ from, to, label: 'delayed', fate: 'delayed', until: arrived - 1 }] },
            ...(isLast ? [] : [fails]),
            { at: arrived - 1, ...decisive(`${callee} now handles the request to ${label}, although its caller has given up`), node: to, messages: [{ from, to, label, fate: 'arrived' }] },
        ];
    }
    /** @param {string} label @returns {ShownMessage[]} */
    const back = (label) => [{ from: to, to: from, label, fate: 'arrived' }];
    if (!isOwn && reply && !leg.failure) {
        if (leg.said === 'release' || leg.said === 'renew') return [];
        if (leg.said === 'acquire' && reply.status === 'No') return [{ at: reply.arrived, says: `${caller} asks for the lock, but it is taken.`, messages: back('taken') }];
        const hold = leg.said === 'acquire' && coordinationOf(run).locks.find((hold) => hold.node === from && hold.from === reply.arrived);
        if (hold) return [{ at: reply.arrived, ...decisive(`${caller} gets the lock on ${hold.key}${Number.isFinite(hold.lease) ? `, with a lease of ${timeWords(hold.lease)}` : ''}`), messages: back('granted') }];
        // The picture has to show the value that is read, which the callee may get only after the request has arrived.
        const at = (holdingAt(run, to, arrived)?.value ?? reply.value) === reply.value ? arrived : reply.sent;
        if (leg.said === 'read' && reply.status === 'Ok') return [{ at, says: `${asks}. The answer is: ${plainValue(reply.value)}.`, gist: `${caller} reads ${valueOrNothing(reply.value)} from ${callee}`, messages: back(plainValue(reply.value)) }];
    }
    /** @type {Beat[]} */
    const beats = [{ at: arrived - 1, ...decisive(asks), isRoutine: !isRetry, node: to, messages: [{ from, to, label, fate: 'arrived' }] }];
    if (isLast) return beats;
    const doubt = !reply && leg.said !== 'read' ? ` ${nodeName(run, from)} cannot know whether it took effect.` : '';
    if (leg.failure) beats.push({ ...fails, says: fails.says + doubt, messages: [{ from: to, to: from, label: leg.error ?? 'error', fate: 'lost' }] });
    else if (reply?.status === 'No') beats.push({ at: reply.arrived, ...decisive(`${callee} refuses to ${label}`), messages: back('no') });
    return beats;
}

/** Returns a beat for the first messages of each sender and kind that are lost, or delayed. @param {Run} run @param {number} operation @param {Leg[]} legs @returns {Beat[]} */
function hinderedBeats(run, operation, legs) {
    const { sent, ended, fate: fates } = run.messages;
    const latencies = sent.map((at, i) => ended[i] - at).filter((_, i) => fates[i] === 0).sort();
    const limit = DELAY_FACTOR * (latencies[latencies.length >> 1] ?? Infinity);
    const hindered = legs.filter(({ kind, death, start, end }) => kind === 'message' && (death || end - start > limit)).sort((a, b) => a.start - b.start);
    const isAlike = (/** @type {Leg} */ a, /** @type {Leg} */ b) => a.node === b.node && a.said === b.said && a.death === b.death;
    return hindered.filter((leg) => hindered.find((other) => isAlike(leg, other)) === leg).map((first) => {
        const group = hindered.filter((leg) => isAlike(leg, first) && leg.start === first.start);
        const { node, death, start } = first;
        const [sends, them] = sendingWords(run, operation, group);
        const fate = !death ? `the network delays ${them}` : death === 'partition' ? `the partition stops ${them}` : `the network drops ${them} (${death})`;

        const others = legs.filter((leg) => leg.kind === 'message' && leg.node === node && leg.said === first.said && leg.start === start && leg.peer !== node && !hindered.includes(leg));
        const underway = others.length === 0 ? '' : ` ${others.length > 1 ? 'Those' : 'The one'} to ${joinedNames(run, others.map(({ peer }) => peer))} ${others.length > 1 ? 'are on their' : 'is on its'} way.`;
        const beat = { at: start, says: `${sends}, but ${fate}.${underway}`, gist: hindranceGist(run, operation, group), node, isHindered: true };
        if (death) return { ...beat, messages: group.map(({ peer }) => ({ from: node, to: peer, label: '', fate: /** @type {const} */ ('lost') })) };
        return { ...beat, lasting: group.map(({ peer, end }) => ({ from: node, to: peer, label: 'delayed', fate: /** @type {const} */ ('delayed'), until: end })) };
    });
}

/** Returns the gist of some hindered messages. That a partition stops them is news only if they carry a write. @param {Run} run @param {number} operation @param {Leg[]} group */
function hindranceGist(run, operation, group) {
    const [first] = group;
    const value = carriedValue(run, operation, first);
    if (!value && first.death === 'partition') return undefined;

    const hinders = first.death === 'partition' ? 'The partition stops' : `The network ${first.death ? 'drops' : 'delays'}`;
    return `${hinders} ${value ? `the value ${value}` : 'a message'} on its way from ${nodeName(run, first.node)} to ${joinedNames(run, group.map(({ peer }) => peer))}`;
}

/** Returns a clause that says why a replica sends some alike messages, and the words that refer back to them. @param {Run} run @param {number} operation @param {Leg[]} group */
function sendingWords(run, operation, group) {
    const [first] = group;
    const { node, said, start } = first;
    const sender = nodeName(run, node);
    const receivers = joinedNames(run, group.map(({ peer }) => peer));
    const isPlural = group.length > 1;
    const noun = isPlural ? 'messages' : 'message';
    const pronoun = isPlural ? 'them' : 'it';

    if (confirmsLeadership(run, operation, first)) {
        return [`Before it answers a read, ${sender} has to confirm that it still leads. It asks its peers, among them ${receivers}`, `${isPlural ? 'those' : 'that'} ${noun}`];
    }
    if (said === 'query') return [`${sender} asks ${receivers} for ${isPlural ? 'their copies' : 'its copy'}`, `the ${noun}`];

    const value = carriedValue(run, operation, first);
    if (!value) return [`${sender} sends its ${noun} “${said.replaceAll('_', ' ')}” to ${receivers}`, pronoun];

    const isLogged = uncommittedEntry(run, operation, node, start) && !uncommittedEntry(run, operation, node, start - 1);
    const subject = isLogged ? `${sender} adds the write to its log, which changes no value yet. It` : sender;
    return [`${subject} sends ${isPlural ? '' : 'a '}${noun} with the value ${value} to ${receivers}`, pronoun];
}

/** Returns the value that an operation writes if one of its messages contains it, and else nothing. @param {Run} run @param {number} operation @param {Leg} leg */
function carriedValue(run, operation, { node, peer, start, said }) {
    const { event, from, to, sent } = run.messages;
    const wrote = run.operations.wrote[operation];
    if (wrote === null) return '';
    const labels = event.filter((_, i) => from[i] === node && to[i] === peer && sent[i] === start);
    const isCarried = [...labels].map((end) => messageOfEvent(run, end)).some(([kind, content]) => kind === said && content.includes(`Int(${run.text(wrote)})`));
    return isCarried ? plainValue(run.text(wrote)) : '';
}

/** Whether a message is one by which a Raft leader confirms its leadership for a read. @param {Run} run @param {number} operation @param {Leg} leg */
function confirmsLeadership(run, operation, { node, said }) {
    return said === 'append' && run.text(run.operations.kind[operation]) === 'read' && Boolean(settingsOf(run, node)?.raft);
}

/** Returns the description of a replica's service. @param {Run} run @param {number} node */
export const settingsOf = (run, node) => run.described.services[run.nodes[node].service ?? ''];

/** Returns the owners that lack a server's value when it replies, unless it has heard from a peer since the request. @param {Run} run @param {Exchange} exchange @param {number} replied */
function unawaitedPeers(run, { to: server, arrived }, replied) {
    const own = holdingAt(run, server, replied)?.value;
    if (!own || receivedFromPeers(run, server, arrived ?? replied, replied).length > 0) return [];
    return peersOf(run, server).filter((peer) => !run.values?.strangers.includes(peer) && (holdingAt(run, peer, replied)?.value ?? own) !== own);
}

/**
 * Says which owners a server has not waited for. The picture shows the arrival of the answer, by when some of them may have the write.
 * @param {Run} run @param {Exchange} exchange @param {number} replied @param {number} shown
 */
function unawaitedSentence(run, exchange, replied, shown) {
    const unawaited = unawaitedPeers(run, exchange, replied);
    if (unawaited.length === 0) return '';

    const own = holdingAt(run, exchange.to, replied)?.value;
    const reached = unawaited.filter((peer) => holdingAt(run, peer, shown)?.value === own);
    const lacking = unawaited.filter((peer) => !reached.includes(peer));

    const clauses = [];
    if (reached.length > 0) clauses.push(`${joinedNames(run, reached)}, which ${reached.length > 1 ? 'get' : 'gets'} the write only while the answer is on its way`);
    if (lacking.length > 0) clauses.push(`${joinedNames(run, lacking)}, which ${lacking.length > 1 ? 'lack' : 'lacks'} the write`);
    return ` It does not wait for ${clauses.join(', nor for ')}.`;
}

/** Says whose confirmations a server had for a write, and how they make its quorum. @param {Run} run @param {number} server @param {number[]} confirmers */
function confirmationSentence(run, server, confirmers) {
    if (confirmers.length === 0) return '';

    const confirmed = ` ${joinedNames(run, confirmers)} ${confirmers.length > 1 ? 'have' : 'has'} confirmed it`;
    const quorum = settingsOf(run, server)?.quorum?.w;
    if (confirmers.length + 1 !== quorum) return `${confirmed}.`;

    const hasStandIn = confirmers.some((node) => run.values?.strangers.includes(node));
    const sloppy = hasStandIn && settingsOf(run, server).quorum.sloppy ? ' The quorum is sloppy: a stand-in counts like an owner.' : '';
    return `${confirmed}, which with the copy of ${nodeName(run, server)} makes the write quorum of ${quorum}.${sloppy}`;
}

/**
 * Returns the peers that have confirmed a write to the coordinator of a quorum store before its reply. The legs of the request lack the
 * confirmations of stand-ins, because a timer sends the copies to them.
 * @param {Run} run @param {Exchange} exchange @param {NonNullable<Exchange['reply']>} reply @param {string} value
 */
function quorumConfirmers(run, { to: server, arrived }, reply, value) {
    const since = arrived ?? reply.sent;
    const delivered = peersOf(run, server).flatMap((peer) => receivedFromPeers(run, peer, since, reply.sent)).filter(({ from }) => from === server);
    const copies = delivered.map(({ event }) => messageOfEvent(run, event)).filter(([kind, content]) => kind === 'store' && content.includes(`Int(${value})`));
    const errands = copies.flatMap(([, content]) => content.match(/errand: Operation\(#?\w+\)/) ?? []);

    const confirmations = receivedFromPeers(run, server, since, reply.sent).filter(({ event }) => {
        const [kind, content] = messageOfEvent(run, event);
        return event <= reply.cause && kind === 'stored' && errands.some((errand) => content.includes(errand));
    });
    return confirmations.map(({ from }) => from);
}

/** Says which peers do not know yet that the entry of an acknowledged write is committed. @param {Run} run @param {number} operation @param {number} server */
function uninformedSentence(run, operation, server) {
    const at = run.operations.completed[operation];
    const uninformed = peersOf(run, server).filter((peer) => uncommittedEntry(run, operation, peer, at));
    if (uninformed.length === 0 || uncommittedEntry(run, operation, server, at)) return '';
    return ` The write is committed, but ${joinedNames(run, uninformed)} ${uninformed.length > 1 ? 'do' : 'does'} not know that yet, and ${uninformed.length > 1 ? 'have' : 'has'} not applied it.`;
}

/** Says which logs have the uncommitted entry of a write that has failed. @param {Run} run @param {number} operation */
function strandedSentence(run, operation) {
    const at = run.operations.completed[operation];
    const says = run.text(run.operations.request[operation]);
    const replicas = [...(run.values?.replicas.keys() ?? [])];
    const holders = replicas.filter((node) => uncommittedEntry(run, operation, node, at));
    const isCommitted = replicas.some((node) => logAt(run, node, at).some((entry) => entry.says === says && entry.isCommitted));
    if (holders.length === 0 || isCommitted) return '';
    return ` The write is not committed, so it is not acknowledged. It is still in the log${holders.length > 1 ? 's' : ''} of ${joinedNames(run, holders)}.`;
}

/** Says why the answers of some peers are enough for a server. @param {Run} run @param {number} server @param {number} answers */
function enoughClause(run, server, answers) {
    const { quorum, raft, majority_register: register } = settingsOf(run, server) ?? {};
    const all = peersOf(run, server).length + 1;
    const counted = answers + 1;

    if (quorum?.r === counted && !run.values?.strangers.includes(server)) return `It has the read quorum (${counted} copies, with its own)`;
    if ((raft || register) && counted === Math.floor(all / 2) + 1) return `It has a majority (${counted} of ${all}, with itself)`;
    return 'Enough replicas have answered';
}

/** Returns the client of a request as a proper name. @param {Run} run @param {number} operation */
const askerOf = (run, operation) => nodeName(run, run.operations.node[operation]).replace(/^[a-z](?=[a-z]*$)/, (letter) => letter.toUpperCase());

/** A gist names the request and its client, because the step that sends it is left out. @param {Run} run @param {number} operation @param {number} number */
const numberedRequest = (run, operation, number) => `${number} of ${askerOf(run, operation)} (${run.text(run.operations.request[operation])})`;

/**
 * Returns the sentences and the arrows between replicas with which a write is acknowledged.
 * @param {Run} run @param {number} operation @param {Leg[]} legs @param {Exchange} exchange @param {NonNullable<Exchange['reply']>} reply @param {number} number
 */
function acknowledgement(run, operation, legs, exchange, reply, number) {
    const server = exchange.to;
    const shown = run.operations.completed[operation];
    const wrote = run.operations.wrote[operation];
    const value = wrote === null ? '' : run.text(wrote);

    // Only a quorum store or a register sends `store` and `stored`. The steps of a log are told by beats of their own.
    const copies = legs.filter(({ kind, said, node, peer, death, end }) => kind === 'message' && said === 'store' && node === server && peer !== server && !death && end <= shown);
    const holders = [...new Set(copies.map(({ peer }) => peer))].filter((peer) => holdingAt(run, peer, shown)?.value === value);
    const heard = heardFrom(run, legs.filter(({ said }) => said === 'stored'), server, reply.cause).map(({ node }) => node);
    const confirmers = [...new Set([...heard, ...quorumConfirmers(run, exchange, reply, value)])];

    const copied = holders.length > 0 && confirmers.length > 0 ? ` has sent ${value} to ${joinedNames(run, holders)}, and` : '';
    const unsynced = holdingAt(run, server, reply.sent)?.isUnsynced ? ', before it has synced its disk' : '';
    const basis = confirmationSentence(run, server, confirmers) || uninformedSentence(run, operation, server);
    const reason = basis || unawaitedSentence(run, exchange, reply.sent, shown);

    const mentioned = copied ? holders : basis ? [] : unawaitedPeers(run, exchange, reply.sent);
    const explained = mentioned.filter((peer) => holdingAt(run, peer, shown)?.value === value);

    /** @type {ShownMessage[]} */
    const messages = [];
    for (const peer of holders) messages.push({ from: server, to: peer, label: value, fate: 'arrived' });
    for (const peer of confirmers) messages.push({ from: peer, to: server, label: '', fate: 'arrived' });

    const unawaited = basis ? [] : unawaitedPeers(run, exchange, reply.sent);
    const alone = unawaited.length > 0 ? `, without waiting for ${joinedNames(run, unawaited)}` : '';
    const how = confirmers.length > 0 ? `, after hearing from ${joinedNames(run, confirmers)}` : alone;
    const gist = `${nodeName(run, server)} acknowledges request ${numberedRequest(run, operation, number)}${unsynced || how}`;
    return { gist, says: `${nodeName(run, server)}${copied} acknowledges request ${number}${unsynced}.${reason}`, messages, explained };
}

/** @param {Run} run @param {number} operation @param {Leg[]} legs @param {Exchange | undefined} exchange the last attempt @param {number} number @returns {Beat} */
function answerBeat(run, operation, legs, exchange, number) {
    const { outcome, answer, completed, kind, node: clients } = run.operations;
    const [at, said, isRead] = [completed[operation], plainValue(run.text(answer[operation])), run.text(kind[operation]) === 'read'];
    const reply = exchange?.reply?.isRedirect ? null : exchange?.reply;
    /** @param {string} label @returns {ShownMessage[]} */
    const back = (label) => (exchange && reply ? [{ from: exchange.to, to: clients[operation], label, fate: outcome[operation] > 1 ? 'wrong' : 'arrived' }] : []);
    const request = numberedRequest(run, operation, number);
    if (outcome[operation] > 1 || !exchange || !reply) return { at, answers: operation, gist: `Request ${request} ends${outcome[operation] > 1 ? ' with an error' : `: ${said}`}`, says: `Request ${number} ends${outcome[operation] > 1 ? ' with an error' : ''}: ${said}.${strandedSentence(run, operation)}`, messages: back('error') };
    const server = nodeName(run, exchange.to);
    if (outcome[operation] === 1) {
        // Only a compare-and-set answers with the value that made it fail.
        const reason = run.text(kind[operation]) === 'compare_and_set' ? `, as it finds: ${said}` : '';
        return { at, answers: operation, gist: `${server} refuses request ${request}`, says: `${server} refuses request ${number}${reason}.`, messages: back('no') };
    }
    if (!isRead && said === 'empty') {
        const { says, gist, messages, explained } = acknowledgement(run, operation, legs, exchange, reply, number);
        return { at, answers: operation, says, gist, explained, messages: [...messages, ...back('ok')] };
    }

    const heard = heardFrom(run, legs, exchange.to, reply.cause);
    // A message reports the value of its sender only if it contains it.
    const reports = heard.map(({ node, start, content }) => {
        const value = holdingAt(run, node, start)?.value;
        return { node, value: value && content.includes(value === 'nil' ? 'Nil' : value.startsWith('[') ? value : `(${value})`) ? value : undefined };
    });
    const named = reports.map(({ node, value }) => `${nodeName(run, node)}${value ? ` (${plainValue(value)})` : ''}`);

    const asked = legs.filter(({ kind, node, peer, start }) => kind === 'message' && node === exchange.to && peer !== node && start <= reply.sent);
    const purpose = asked.some((leg) => confirmsLeadership(run, operation, leg)) ? ' whether it still leads' : '';
    const others = asked.map(({ peer }) => peer).filter((peer) => !heard.some(({ node }) => node === peer));
    const own = holdingAt(run, exchange.to, exchange.arrived ?? reply.sent)?.value;
    const basis = heard.length > 0 ? `${own ? ` (${plainValue(own)})` : ''}${isRead && asked.length > 0 ? ` asks its peers${purpose},` : ''} hears from ${joinedWords(named)}, and` : '';
    const enough = heard.length > 0 && others.length > 0 ? ` ${isRead ? enoughClause(run, exchange.to, heard.length) : 'Enough replicas have answered'}, so it does not wait for ${joinedNames(run, others)}.` : '';

    const arrows = reports.map(({ node, value }) => ({ from: node, to: exchange.to, label: value ? plainValue(value) : '', fate: /** @type {const} */ ('arrived') }));
    const kept = holdingAt(run, exchange.to, reply.sent)?.value;
    const isReported = reports.some(({ value }) => value && plainValue(value) === said);
    const unrepaired = isRead && isReported && kept && kept === own && plainValue(kept) !== said ? ` Its own copy stays ${plainValue(kept)}.` : '';
    const sources = heard.length > 0 ? `, after hearing from ${joinedNames(run, heard.map(({ node }) => node))}` : '';
    const gist = `${askerOf(run, operation)} ${isRead ? 'reads' : 'gets'} ${valueOrNothing(run.text(answer[operation]))} in request ${number}: ${server} answers${sources}`;
    return { at, answers: operation, gist, says: `${server}${basis} answers request ${number}: ${said}.${unrepaired}${enough}`, messages: [...arrows, ...back(said)] };
}

/** Returns the last message of a request from each other replica that reached the server up to an event. @param {Run} run @param {Leg[]} legs @param {number} server @param {number} event */
export function heardFrom(run, legs, server, event) {
    const { event: ends, from, to, sent, ended } = run.messages;
    const heard = legs.filter((leg) => leg.kind === 'message' && !leg.death && leg.peer === server && leg.node !== server).sort((a, b) => a.end - b.end).flatMap(({ node, start, end, said }) => {
        // Messages of one instant have an order, which only the events tell.
        const delivery = ends.find((delivery, i) => delivery <= event && to[i] === server && from[i] === node && sent[i] === start && ended[i] === end);
        return delivery === undefined ? [] : [{ node, start, said, content: messageOfEvent(run, delivery)[1] }];
    });
    return [...new Map(heard.map((message) => [message.node, message])).values()];
}
