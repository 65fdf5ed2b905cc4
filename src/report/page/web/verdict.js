// @ts-check
// The verdict: each expectation with its result, the faults with their effects, and the figures.

import { element, foldedTable, table, withCode } from './bus.js';
import { nodeName, operationId, operationWords, timeWords } from './model.js';
import { sidesOf } from './partitions.js';
import { refutedChecks } from './picture/finding.js';

/** @type {Record<string, string>} */
const MARKS = { holds: '✓', refuted: '✕', inconclusive: '?', nondeterministic: '≠' };

/**
 * A verdict's mark and name.
 * @param {import('./model.js').Verdict} verdict
 */
export function badge(verdict) {
    const mark = element('span', { class: 'mark', 'aria-hidden': 'true' }, MARKS[verdict.name] ?? '?');
    return element('span', { class: `badge ${verdict.name}` }, mark, element('span', {}, verdict.name));
}

/**
 * Returns a short name for a fault. An id that was generated, such as `crash-1`, says nothing, so a few targets stand in its place.
 * @param {import('./model.js').Run} run
 * @param {import('./model.js').Fault} fault
 */
export function faultLabel(run, { kind, id, targets, cuts }) {
    const words = kind.replaceAll('_', ' ');
    if (id.replace(/-\d+$/, '').replaceAll('-', '_') !== kind) return `${words} ${id}`;
    return cuts.length > 0 || targets.length > 3 ? words : `${words} ${targets.map((node) => nodeName(run, node)).join(', ')}`.trim();
}

/**
 * Returns the nodes that a fault hits; those of a partition by their sides.
 * @param {import('./model.js').Run} run
 * @param {import('./model.js').Fault} fault
 */
function targetsInWords(run, { targets, cuts }) {
    const count = run.nodes.length;
    const sides = cuts.length > 0 ? sidesOf(new Set(cuts.map(([from, to]) => from * count + to)), count) : [targets];
    return sides.map((side) => side.map((node) => nodeName(run, node)).join(', ')).join(' | ') || 'none';
}

/** @type {import('./bus.js').View} */
export const VERDICT = {
    id: 'verdict',
    title: 'The verdict',
    lead: '',
    isWanted: () => true,
    mount(place, run, bus) {
        const held = run.checks.filter(({ verdict }) => verdict.name === 'holds').length;
        const says = `All expectations (${held} of ${run.checks.length} hold), faults and figures`;
        // Without a question or an answer, the verdict is what a reader has come for.
        const all = element('details', { class: 'all', open: !(run.question || run.answer) }, element('summary', {}, says));
        place.append(all);
        const order = ['refuted', 'nondeterministic', 'inconclusive', 'holds'];
        const checks = [...run.checks].sort((a, b) => order.indexOf(a.verdict.name) - order.indexOf(b.verdict.name));
        all.append(
            element('div', { class: 'checks' }, ...checks.map((check) => checkCard(run, bus, check))),
            element('div', { class: 'columns' }, faultTable(run, bus), figureTable(run)),
            ...notes(run),
        );
        const open = () => all.toggleAttribute('open', all.hasAttribute('open') || location.hash === '#verdict');
        window.addEventListener('hashchange', open);
        let wasOpen = false;
        const end = bus.on('printing', (printing) => {
            if (printing) wasOpen = all.hasAttribute('open');
            all.toggleAttribute('open', printing || wasOpen);
        });
        return () => (end(), window.removeEventListener('hashchange', open));
    },
};

/**
 * @param {import('./model.js').Run} run
 * @param {import('./bus.js').Bus} bus
 * @param {import('./model.js').Check} check
 */
function checkCard(run, bus, check) {
    const operations = [...new Set(check.operations)].slice(0, 8).map((operation) =>
        element(
            'li',
            {},
            element(
                'button',
                { class: 'link', onclick: () => bus.set('selection', { kind: 'operation', index: operation }) },
                operationId(run, operation),
            ),
            ` ${operationWords(run, operation)} (${timeWords(run.operations.invoked[operation], 1e4)} to ${timeWords(run.operations.completed[operation], 1e4)})`,
        ),
    );
    return element(
        'article',
        { class: `check ${check.verdict.name}` },
        element('header', {}, badge(check.verdict), element('h3', {}, check.name), element('span', { class: 'phase' }, [check.phase, check.verdict.class].filter(Boolean).join(', '))),
        element('p', { class: 'observed' }, check.observed),
        element('p', { class: 'expected' }, `expected ${check.expected}`),
        check.verdict.name !== 'holds' && check.explanation ? explanationOf(run, check) : null,
        operations.length > 0 ? element('ul', {}, ...operations) : null,
        check.notJudged ? element('p', { class: 'not-judged' }, element('strong', {}, 'Not judged: '), ...withCode(`${check.notJudged}.`)) : null,
    );
}

/**
 * @param {import('./model.js').Run} run
 * @param {import('./bus.js').Bus} bus
 */
function faultTable(run, bus) {
    const rows = run.faults.slice(0, 200).map((fault, index) => [
        element('button', { class: 'link', onclick: () => bus.set('selection', { kind: 'fault', index }) }, fault.id),
        fault.kind,
        fault.hasWindow ? `${timeWords(fault.from, 1e6)} to ${fault.isOpen ? 'the end' : timeWords(fault.to, 1e6)}` : 'never triggered',
        fault.muted ? 'none: muted' : targetsInWords(run, fault),
        fault.touches || '0',
    ]);
    const more = run.faults.length - rows.length;
    if (rows.length === 0) return element('p', { class: 'quiet' }, 'Nothing was made to fail.');
    return element(
        'div',
        { class: 'scroll broken' },
        table('What broke, and how much it touched', ['fault', 'kind', 'when', 'targets', 'touched'], rows),
        more > 0 ? element('p', { class: 'quiet' }, `and ${more} more`) : null,
    );
}

/** The explanation is folded if the head of the page or another card has its cause. @param {import('./model.js').Run} run @param {import('./model.js').Check} check */
function explanationOf(run, check) {
    const whole = element('p', {}, ...withCode(check.explanation));
    const refuted = refutedChecks(run);
    const first = refuted.find(({ reasons }) => reasons.length > 0 && reasons.join() === check.reasons.join());
    if (!first || (first === check && check !== refuted[0])) return whole;
    return element('details', { class: 'twin' }, element('summary', {}, first === check ? 'The whole explanation' : `The same cause as for ${first.name}`), whole);
}

/** The figures that are looked at first. */
export const HEADLINES = ['operations', 'ok', 'availability', 'latency p50', 'latency p99', 'messages dropped'];

/** @param {import('./model.js').Run} run */
function figureTable(run) {
    const { census } = run;
    const dropped = Object.entries(census.dropped).map(([cause, count]) => `${cause.replaceAll('_', ' ')} ${count}`);
    const rows = [
        ...run.figures.filter(({ amount }) => amount !== null).map(({ label, text }) => [label, text]),
        ['messages sent', `${census.sent}`],
        ['messages delivered', `${census.delivered}`],
        ['messages dropped', dropped.join(', ') || '0'],
    ];
    const isHeadline = (/** @type {(Node | string)[]} */ [name]) => HEADLINES.includes(String(name));
    const sorted = [...rows.filter(isHeadline), ...rows.filter((row) => !isHeadline(row))];
    return foldedTable('What was measured', ['figure', 'value'], sorted, HEADLINES.length);
}

/** @param {import('./model.js').Run} run */
function notes(run) {
    const said = [...(run.chaos ? [run.chaos] : []), ...run.notes];
    const reached = run.reached.map(([name, count]) => `${name}: ${count}`);
    return [
        said.length > 0 ? element('ul', { class: 'notes' }, ...said.map((note) => element('li', {}, ...withCode(note)))) : '',
        element(
            'details',
            { class: 'twin' },
            element('summary', {}, 'Digest and rare paths'),
            element('p', { class: 'quiet' }, `Digest ${run.digest}`),
            element('p', { class: 'quiet' }, `Rare paths reached: ${reached.join('; ') || 'none'}`),
        ),
    ];
}
