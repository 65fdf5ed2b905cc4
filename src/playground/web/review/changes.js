// @ts-check
// The list of the changes that repairs have made. Each can be watched and undone. Below them stands what the last repair has left to the user.

import { element, withCode } from '../../../report/page/web/bus.js';
import { fileIn } from '../faults.js';
import { valueAt } from '../system.js';
import { paragraph } from './result.js';

/**
 * `src/report/weaknesses/playground.rs` writes these.
 * @typedef {import('../remedies.js').Edit} Edit
 * @typedef {import('./result.js').Review} Review
 * @typedef {{ title: string, details: string[], findings: string[], undo: Edit[] }} Repair
 * @typedef {{ text: string, before: Review, after: Review, repairs: Repair[], decisions: { says: string, edits: Edit[], findings: string[] }[],
 *   remarks: string[] }} RepairedDesign
 *
 * A repair with the weakness that it is about, and the texts of the design before and after the search that has made it.
 * @typedef {Repair & { finding?: import('./result.js').Finding, original: string, repaired: string }} MadeRepair
 *
 * @typedef {{ watch: (repair: MadeRepair) => void, undo: (repair: MadeRepair) => void, apply: (edits: Edit[]) => void,
 *   offer: (findings: string[]) => Node | string }} RepairActions `offer` returns a button for findings that no setting repairs.
 */

/** @param {RepairedDesign} result @param {string} original @returns {MadeRepair[]} */
export function madeRepairs({ repairs, before, text }, original) {
    return repairs.map((repair) => ({
        ...repair,
        finding: before.findings.find(({ id }) => repair.findings.includes(id)),
        original,
        repaired: text,
    }));
}

/** Whether the places of a repair still hold what it left there. Otherwise its undo would destroy a later change. @param {MadeRepair} repair @param {string} text */
export function isIntact({ undo, repaired }, text) {
    const contentOf = (/** @type {any} */ file) =>
        undo.map(({ pointer }) => [valueAt(file, pointer), Boolean(valueAt(file, pointer.replace(/\/[^/]*$/, '')))]);
    return JSON.stringify(contentOf(fileIn(repaired))) === JSON.stringify(contentOf(fileIn(text)));
}

/** @param {string} label @param {string} about @param {() => void} onclick */
const tool = (label, about, onclick) =>
    element('button', { class: 'tool', 'aria-label': `${label}: ${about}`, onclick }, label);

/** @param {import('../state.js').State} state @param {RepairedDesign | null} last the search that has led to the present text @param {RepairActions} actions */
export function changeList({ repairs, held }, last, actions) {
    const { decisions = [], remarks = [] } = last ?? {};
    if (repairs.length + decisions.length + remarks.length === 0) return '';

    const made = repairs.map((repair) =>
        element(
            'li',
            { 'data-change': 'made' },
            element(
                'details',
                {},
                element('summary', {}, ...withCode(repair.title)),
                ...repair.details.map(paragraph),
            ),
            repair.finding && tool('Watch', repair.title, () => actions.watch(repair)),
            isIntact(repair, held.text)
                ? repair.undo.length > 0 && tool('Undo', repair.title, () => actions.undo(repair))
                : element('span', { class: 'quiet' }, 'changed since'),
        ),
    );
    const left = decisions.map(({ says, edits, findings }) =>
        element(
            'li',
            { 'data-change': 'left' },
            paragraph(`Yours to decide: ${says}`),
            edits.length > 0 ? tool('Apply', says, () => actions.apply(edits)) : actions.offer(findings),
        ),
    );
    const notes = remarks.map((remark) => element('li', { 'data-change': 'left' }, paragraph(remark)));
    return element('ul', { class: 'review-changes', 'aria-label': 'Changes' }, ...made, ...left, ...notes);
}
