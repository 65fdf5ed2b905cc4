// @ts-check
// The run told in steps: each has a sentence, and shows its part of the diagram and of the picture.

import { element, table, withCode } from './bus.js';
import { nodeName, timeWords } from './model.js';
import { conditionOf } from './picture/conditions.js';
import { refutedChecks } from './picture/finding.js';
import { Storyline } from './storyline.js';

/** Keys by which a run is told to a room; remote controls send the first two. @type {Record<string, 1 | -1>} */
const KEYS = { PageDown: 1, PageUp: -1, ArrowRight: 1, ArrowLeft: -1 };

/** Calls `turn` for each of these keys while the page is presented. Returns the function that ends this. @param {import('./bus.js').Bus} bus @param {(by: 1 | -1) => unknown} turn */
export function stepByKeys(bus, turn) {
    const press = (/** @type {KeyboardEvent} */ event) => {
        const by = KEYS[event.key];
        // Drawings and fields have arrow keys of their own.
        const isTaken = event.target instanceof HTMLElement && event.target.matches('canvas, input, select, .charts');
        if (!by || !bus.get('presenting') || (isTaken && event.key.startsWith('Arrow'))) return;
        event.preventDefault();
        turn(by);
    };
    document.addEventListener('keydown', press);
    return () => document.removeEventListener('keydown', press);
}

/**
 * Whether the steps show more than the cause at the head of the page: an election, an overload over time, the lines of real servers,
 * or how the copies of damaged data differ.
 * @param {import('./model.js').Run} run
 */
function addsToCause(run) {
    const [check] = refutedChecks(run);
    if (!check?.reasons.length || run.hasProcesses) return true;

    const states = run.moments.slice(0, -1).map(({ at, replicas }) => replicas.map(([node]) => ({ node, ...conditionOf(run, node, at) })));
    const leaders = new Set(states.map((all) => all.flatMap(({ node, leads }) => (leads ? [node] : [])).join()).filter(Boolean));
    const hasCopies = check.verdict.class === 'safety' && (run.values?.replicas.size ?? 0) > 1;
    return leaders.size > 1 || hasCopies || states.flat().some(({ isSaturated }) => isSaturated);
}

/** @type {import('./bus.js').View} */
export const STEPS = {
    id: 'steps',
    title: 'Step by step',
    lead: '',
    isWanted: (run) => run.moments.length > 2,
    mount(place, run, bus) {
        const { moments } = run;
        const held = element('div', { class: 'held' });
        const says = element('p', { class: 'says', 'aria-live': 'polite' });
        const when = element('span', { class: 'quiet' });
        /** @param {number} step */
        const go = (step) => {
            if (!moments[step]) return;
            const { from, to, chosen } = moments[step];
            bus.set('step', step);
            bus.set('window', { from, to: Math.min(to, run.end) });
            bus.set('selection', chosen);
            if (bus.get('presenting')) window.scrollTo({ top: 0 });
            else place.closest('section')?.scrollIntoView({ block: 'start' });
        };
        const line = new Storyline(run, go);
        const back = element('button', { class: 'tool', 'data-step': 'back', onclick: () => go(bus.get('step') - 1) }, '← back');
        const next = element('button', { class: 'tool', 'data-step': 'next', onclick: () => go(bus.get('step') + 1) }, 'next →');
        /** Says a step, and disables what leads nowhere. @param {number} step */
        const say = (step) => {
            line.show(step);
            back.toggleAttribute('disabled', !moments[step - 1]);
            next.toggleAttribute('disabled', !moments[step + 1]);
            when.textContent = moments[step] ? `${step + 1} of ${moments.length}, at ${timeWords(moments[step].at, run.end / 1e4)}` : '';
            says.replaceChildren(...withCode(moments[step]?.says ?? 'Press next to begin.'));
            held.replaceChildren(...replicas(run, moments[step]?.replicas ?? []));
        };
        const parts = [line.place, element('div', { class: 'telling' }, element('div', { class: 'steps' }, says, back, next, when), held)];
        const fold = element('details', { class: 'twin' }, element('summary', {}, `Show the ${moments.length} steps`), ...parts);
        const unfold = () => fold.replaceWith(...parts);
        place.append(fold);
        if (addsToCause(run) || bus.get('step') >= 0 || bus.get('presenting')) unfold();

        // At once, so that nothing below it moves later.
        line.draw();
        say(bus.get('step'));
        // A room is told the narration instead, if the run has one.
        const endKeys = stepByKeys(bus, (by) => document.getElementById('narration') || go(bus.get('step') + by));
        const ends = [bus.on('step', say), bus.on('presenting', unfold), endKeys, () => line.resize.disconnect()];
        return () => ends.forEach((end) => end());
    },
};

/**
 * The state of the replicas, as a table for each service that has any to show.
 * @param {import('./model.js').Run} run
 * @param {import('./model.js').Moment['replicas']} held
 */
function replicas(run, held) {
    return run.services.flatMap(({ name: service, replicas }) => {
        const own = held.filter(([node]) => run.nodes[node].service === service);
        const names = [...new Set(own.flatMap(([, facts]) => Object.keys(facts)))];
        if (names.length === 0) return [];
        const shards = own.map(([node]) => run.nodes[node].shard);
        const isSharded = shards[0] !== null;
        const shardCell = (/** @type {number} */ place) => (isSharded ? [shards[place] === shards[place - 1] ? '' : String(shards[place])] : []);
        const rows = own.map(([node, facts], place) => [...shardCell(place), nodeName(run, node), ...names.map((name) => facts[name] ?? '')]);
        const made = table(`What the replicas of ${service} hold then`, [...(isSharded ? ['shard'] : []), 'replica', ...names], rows);
        made.querySelectorAll('tbody tr').forEach((row, place) => row.classList.toggle('same-shard', isSharded && shards[place] === shards[place + 1]));
        return own.length < replicas ? [made, element('p', { class: 'quiet' }, `The table shows ${own.length} of the ${replicas} replicas of ${service}.`)] : [made];
    });
}
