// @ts-check
// The panel "Why?": searches for remedies of a refuted run or of a hunt's failure, and applies one to the design.

import { element, withCode } from '../../report/page/web/bus.js';
import { challengeOf } from './challenges/list.js';
import { isOver } from './challenges/wins.js';
import { Remedies } from './remedies.js';
import { failureOf, isSameScenario } from './state.js';
import { seedIn } from './syntax.js';

/** Returns the scenario whose remedies the panel searches. @param {import('./state.js').State} state */
const subjectOf = (state) => failureOf(state) ?? state.held;

/** @param {import('./desk.js').Desk} desk */
export function why(desk) {
    const cause = element('p', { class: 'found' });
    const remedies = new Remedies(desk.engine, apply, start);
    const place = element('div', { class: 'why' }, cause, remedies.element);
    const isCurrent = () => isSameScenario(remedies.about, subjectOf(desk.state));

    /** @param {import('./desk.js').Change[]} changes @param {string | undefined} design the text to which they apply, if it is another one */
    function apply(changes, design) {
        const { about } = remedies;
        void desk.apply((state) => {
            if (!design || !about || failureOf(state)) return desk.changed(state, changes);
            if (!isSameScenario(state.held, about)) return null;

            // A shrunk file gives way to its design. Shrinking may have moved on to another seed, under which the design holds
            // even without the remedy. So the design runs with the seed that failed, before and after the change.
            const before = { name: about.name, text: design, seed: seedIn(about.text, '/found_in/seed') };
            return desk.changed({ ...state, held: before, before }, changes);
        });
    }

    function start() {
        void remedies.search({ ...subjectOf(desk.state) });
        follow();
    }

    function follow() {
        if (remedies.about && !(isCurrent() && desk.isShown)) remedies.clear();

        const run = remedies.about && desk.isCurrent ? desk.page?.runs.at(desk.foundFailure ? 0 : -1) : undefined;
        const refuted = run?.checks.find(({ verdict }) => verdict.name === 'refuted');
        cause.replaceChildren(...withCode(refuted?.mainCause.join(' ') ?? ''));
    }

    /** The tab stays during the next run, so that the panel is still open if a remedy was not enough. */
    function isOffered() {
        const { name } = desk.held;
        const isRefuted = desk.foundFailure !== null || desk.result?.verdict === 'refuted';
        return desk.page !== null && isRefuted && !desk.isOutdated && (!challengeOf(name) || isOver(name));
    }

    desk.on(['text', 'hidden'], follow);
    place.addEventListener('shown', () => isCurrent() || start());
    return Object.assign(place, { isOffered });
}
