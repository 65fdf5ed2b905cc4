// @ts-check
// The lowest price at which each challenge was won in this browser, and the challenges that were given up.

const KEY = 'partita.challenges';

/** The wins of this visit, for a browser that stores nothing. @type {Record<string, number>} */
const recent = {};

/** @returns {Record<string, number>} */
function stored() {
    try {
        return { ...JSON.parse(localStorage.getItem(KEY) ?? '{}'), ...recent };
    } catch {
        return recent;
    }
}

/** Returns the lowest winning price, if the challenge was won. @param {string} name */
export function bestPrice(name) {
    const price = stored()[name];
    return typeof price === 'number' ? price : undefined;
}

/** @param {string} name @param {number} price */
export function recordWin(name, price) {
    recent[name] = Math.min(price, bestPrice(name) ?? price);
    try {
        localStorage.setItem(KEY, JSON.stringify(stored()));
    } catch {
        // The win lasts until the page is closed.
    }
}

/** The challenges that were given up in this visit. @type {Set<string>} */
const givenUp = new Set();

/** @param {string} name */
export function giveUp(name) {
    givenUp.add(name);
}

/** Whether a challenge was won or given up, so that its solution may be shown. @param {string} name */
export function isOver(name) {
    return givenUp.has(name) || bestPrice(name) !== undefined;
}
