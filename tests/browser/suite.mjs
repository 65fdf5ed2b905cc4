// Runs tests by name, one after the other, and tells how each went.

import assert from 'node:assert/strict';
import { setTimeout as wait } from 'node:timers/promises';

export const IS_FULL = process.env.PARTITA_TIER === 'full';

/**
 * Returns all cases in the full tier, and otherwise every fourth one, counted from the last.
 * @template T @param {T[]} cases
 */
export const sampled = (cases) => cases.filter((_, place) => IS_FULL || (cases.length - 1 - place) % 4 === 0);

/** As long may a test take, in milliseconds. */
const PATIENCE = 180_000;

/**
 * The tests whose names hold a text; answers how many failed. What a page complained of in the meantime fails a test, too.
 * @param {Record<string, (context: any) => Promise<void>>} tests
 */
export async function runTests(title, tests, context, complaints, only = '') {
    let failed = 0;
    const chosen = Object.entries(tests).filter(([name]) => name.includes(only));
    for (const [name, test] of chosen) {
        const start = Date.now();
        const late = new AbortController();
        try {
            const lateness = wait(PATIENCE, null, { signal: late.signal }).then(() => assert.fail('it takes too long'));
            await Promise.race([Promise.resolve(context).then(test), lateness]);
            assert.deepEqual(complaints.splice(0), []);
            console.log(`ok      ${name} (${Date.now() - start} ms)`);
        } catch (error) {
            failed++;
            console.log(`FAILED  ${name}\n${error.stack}`);
        } finally {
            late.abort();
        }
    }
    console.log(failed === 0 ? `all ${chosen.length} tests of ${title} passed` : `${failed} tests of ${title} failed`);
    return failed;
}
