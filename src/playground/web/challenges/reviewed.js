// @ts-check
// The judgement of a challenge by a review of its design.

import { priceOf } from './price.js';
import { brokenRule } from './rules.js';
import { recordWin } from './wins.js';

/**
 * Says whether a design wins, and records a win. It says nothing while the design keeps the rules but has a weakness.
 * @param {import('./list.js').Challenge} challenge @param {import('../system.js').System} system @param {import('../review/result.js').Review} review
 */
export function judgeReview(challenge, system, review) {
    const broken = brokenRule(challenge, system.file);
    if (broken) return `${broken} Undo the change, or start over.`;

    const price = priceOf(system);
    if (price > challenge.budget) return `The design costs $${price - challenge.budget} too much.`;
    if (review.verdict !== 'holds') return '';

    recordWin(challenge.name, price);
    return `You win, at $${price} a month. ${challenge.moral}`;
}
