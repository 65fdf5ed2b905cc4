// @ts-check
// A moment of a run in the address of the page, so that a link leads to it.

/** @typedef {import('./bus.js').Selection} Selection */

const KINDS = ['event', 'operation', 'node', 'fault'];

/** The playground's scenario and lesson in its address: they stay, whatever else changes. */
const SCENARIO = /[#&](play=[^&]*(?:&(?:lesson|route|half|part|steps|picks|try)=[^&]*)*)/;

/** The address follows when nothing has changed for this long, in milliseconds. */
const REST = 300;

/**
 * What an address says, or null if it names no moment.
 * @param {string} hash such as `#at=1000000..2000000&run=0&step=2&chosen=event:12&told`
 * @returns {{ window: { from: number, to: number }, run: number, step: number, chosen: Selection | null, told: boolean } | null}
 */
export function readAddress(hash) {
    const said = new URLSearchParams(hash.slice(1));
    const [from, to] = (said.get('at') ?? '').split('..').map(Number);
    if (!(from < to)) return null;
    const [kind, index] = (said.get('chosen') ?? '').split(':');
    const chosen = KINDS.includes(kind) && /^\d+$/.test(index) ? /** @type {Selection} */ ({ kind, index: Number(index) }) : null;
    return { window: { from, to }, run: Number(said.get('run') ?? 0), step: Number(said.get('step') ?? -1), chosen, told: said.has('told') };
}

/**
 * Keeps the address up to date with what a run's views show; answers what ends that.
 * @param {import('./bus.js').Bus} bus
 * @param {number} run
 */
export function keepAddress(bus, run) {
    let timer = 0;
    const write = () => {
        const { from, to } = bus.get('window');
        const [chosen, step] = [bus.get('selection'), bus.get('step')];
        const scenario = SCENARIO.exec(location.hash)?.slice(1) ?? [];
        const parts = [...scenario, `at=${Math.round(from)}..${Math.round(to)}`, `run=${run}`];
        if (step >= 0) parts.push(`step=${step}`);
        if (chosen) parts.push(`chosen=${chosen.kind}:${chosen.index}`);
        if (bus.get('told')) parts.push('told');
        history.replaceState(null, '', `#${parts.join('&')}`);
    };
    const soon = () => {
        clearTimeout(timer);
        timer = window.setTimeout(write, REST);
    };
    // What a view sets while it is put into its place is no reader's choice.
    let ends = /** @type {(() => void)[]} */ ([]);
    const begin = window.setTimeout(() => (ends = [bus.on('window', soon), bus.on('selection', soon), bus.on('step', soon)]), REST);
    return () => [() => clearTimeout(begin), () => clearTimeout(timer), ...ends].forEach((end) => end());
}
