// @ts-check
// Carries the desk's scenario through a reload, and through Back and Forward. The address follows a change only after a moment,
// and a browser returns to the address that it had when the user left.

import { addressOf } from './share.js';

const KEY = `partita-desk:${location.pathname}`;

/** The scenarios that were on the screen when their addresses were left. @type {Map<string, import('./share.js').Linked>} */
export const leftScenarios = new Map();

/** Stores a scenario while the page is being left. @param {import('./share.js').Linked} linked */
export function keepForReload(linked) {
    try {
        sessionStorage.setItem(KEY, JSON.stringify(linked));
    } catch {
        // A browser may forbid storage. The address then has all but the last moment.
    }
}

/** Returns the stored scenario, once. @returns {import('./share.js').Linked | null} */
function takeStored() {
    try {
        const stored = sessionStorage.getItem(KEY);
        sessionStorage.removeItem(KEY);
        return JSON.parse(stored ?? 'null');
    } catch {
        return null;
    }
}

/** After a reload, puts the scenario that was on the screen into the address. */
export async function restoreAddress() {
    const linked = takeStored();
    const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType('navigation'));
    if (linked && navigation?.type === 'reload') await putIntoAddress(linked);
}

/** After Back or Forward, puts the scenario that was last shown under the address into it. */
export async function renewAddress() {
    const [addressed] = location.hash.split('&');
    const linked = leftScenarios.get(addressed);
    leftScenarios.delete(addressed);
    if (linked) await putIntoAddress(linked);
}

/** @param {import('./share.js').Linked} linked */
async function putIntoAddress(linked) {
    const [scenario] = (await addressOf(linked)).split('&');
    history.replaceState(null, '', [scenario, ...location.hash.split('&').slice(1)].join('&'));
}
