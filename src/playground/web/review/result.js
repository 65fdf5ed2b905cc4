// @ts-check
// The result of a review: its types, its sentence, and the parts that come from its page.

import { element, withCode } from '../../../report/page/web/bus.js';

/**
 * The JSON of `partita weaknesses`, with the words that `src/report/weaknesses/playground.rs` adds.
 * @typedef {{ id: string, question: string, part: string, level: string, merged_into: string | null, description: string, cause: string | null, doubt: string | null,
 *   experiments: number[], scenario: string }} Finding
 * @typedef {{ grade: string, outcome: string, scenario: string | null }} Cell
 * @typedef {{ description: string, result: string, hunt: object | null, cell: Cell }} Experiment
 * @typedef {{ question: string, answer: string, summary: string }} Question
 * @typedef {{ verdict: string, questions: Question[], findings: Finding[], experiments: Experiment[], experiments_made: number, remarks: string[],
 *   answers_html: string, matrix_html: string }} Review
 */

/** Returns the findings that keep a design from passing, one for each cause. @param {Review} review */
export const openFindings = ({ findings }) =>
    findings.filter((finding) => finding.level !== 'note' && !finding.merged_into);

/** @param {Review} review */
export function reviewSentence(review) {
    const { verdict, experiments, experiments_made: made } = review;
    if (verdict === 'holds') return `No weakness in ${made} experiments.`;
    if (verdict !== 'refuted') return 'The review is inconclusive.';
    if (experiments.length === 0) return 'The design misses its goals without any fault.';

    const count = openFindings(review).filter(({ level }) => level === 'weakness').length;
    return `${count} ${count === 1 ? 'weakness' : 'weaknesses'} in ${made} experiments.`;
}

/** Returns a part of the page of a review. The engine has escaped all text in it. @param {string} html */
export function pagePart(html) {
    const part = element('div', { class: 'review' });
    part.innerHTML = html;
    for (const span of part.querySelectorAll('[data-prose]'))
        span.replaceChildren(...withCode(span.textContent ?? ''));

    // The sections to which the page links are not here.
    for (const link of part.querySelectorAll('a')) link.replaceWith(...link.childNodes);
    return part;
}

/** @param {string | null} text */
export const paragraph = (text) => (text ? element('p', {}, ...withCode(text)) : '');
