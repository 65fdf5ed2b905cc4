// @ts-check
// Puts the page of a run into the desk's place, or says there why there is none.

import { element, withCode } from '../../report/page/web/bus.js';
import { Page } from '../../report/page/web/page.js';
import { beforeOutcome } from '../../report/page/web/picture/clock.js';
import { clockOf } from './faults.js';

/** @typedef {import('./desk.js').Desk} Desk */

/** The parameters of an address that say which run is looked at, and which moment of it. */
const VIEW_PARAMETER = /^(run|at|step|chosen)=|^told$/;

/** Returns the choice of "A", "B" or "A beside B" that the address has. */
function addressedChoice() {
    const [, index] = /[#&]run=([012])(?:&|$)/.exec(location.hash) ?? [];
    return index ? Number(index) : null;
}

/** Puts the choice between two runs into the address, in place of a moment of the other run. @param {Desk} desk */
export function keepChoice({ page }) {
    if (!page || page.shown === addressedChoice()) return;

    const others = location.hash
        .slice(1)
        .split('&')
        .filter((part) => part && !VIEW_PARAMETER.test(part));
    const hash = `#${[...others, ...(page.runs.length > 1 ? [`run=${page.shown}`] : [])].join('&')}`;
    if (page.runs.length > 1 || addressedChoice() !== null) history.replaceState(null, '', hash);
}

/**
 * Puts the page of runs into its place; what was looked at stays in view.
 * @param {Desk} desk
 * @param {import('../../report/page/web/model.js').Run[]} runs
 * @param {import('./desk.js').Touched | null} touched
 * @param {boolean} isNewPair whether run A is another one than before
 */
export function showRuns(desk, runs, touched, isNewPair) {
    const old = desk.page;
    const { bus: shown } = desk;
    const kept = shown && {
        told: shown.get('told'),
        window: shown.get('window'),
        selection: shown.get('selection'),
        playhead: shown.get('playhead'),
    };
    const instant = clockOf(desk)?.time;
    const linkedChoice = old ? null : addressedChoice();

    // While the head of the page is in view the page stays where it is; further down, the section that is being read stays.
    const isAtHead = (desk.place.querySelector('.hero, #both')?.getBoundingClientRect().bottom ?? 1) > 0;
    const anchor = old && !isAtHead ? section() : null;
    const scrolled = window.scrollY;

    old?.end();
    const page = new Page(runs, desk.lead);
    desk.page = page;
    const isSame = old !== null && old.runs[0].nodes.length === runs[0].nodes.length;
    const bus = page.buses[page.buses.length - 1];
    if (isSame && kept?.selection?.kind === 'node') bus.set('selection', kept.selection);
    page.start(desk.place, true);
    if (kept?.told || desk.foundFailure) page.tell(true);

    if (kept && isSame) {
        const margin = touched ? (touched.to - touched.at) / 4 : 0;
        const around = touched && { from: Math.max(touched.at - margin, 0), to: touched.to + 2 * margin };
        bus.set('window', around ?? kept.window);
        bus.set('playhead', touched?.at ?? kept.playhead);
    }

    // The user has asked to see the failure, or the comparison.
    if (isNewPair && runs.length > 1) page.show(linkedChoice ?? (desk.foundFailure ? 0 : runs.length));

    // A change is seen from where it starts to matter.
    const clock = clockOf(desk);
    if (clock && instant !== undefined && isSame && !desk.foundFailure) {
        clock.seek(touched?.at ?? Math.min(instant, ...runs.map(beforeOutcome)));
        clock.start(touched);
    }

    const now = anchor && document.getElementById(anchor.id);
    if (now) window.scrollBy({ top: now.getBoundingClientRect().top - anchor.top, behavior: 'instant' });
    else if (old) window.scrollTo({ top: scrolled, behavior: 'instant' });
    document.title = `${runs[runs.length - 1].title} · Partita`;
    Object.assign(window, { partita: page });
}

/** Says in place of a page why there is no run. @param {Desk} desk */
export function showNoRun(desk) {
    const says = desk.isUnknown
        ? 'There is no scenario of this name here. Choose one above.'
        : whyNoRun(desk.held.name, desk.problems);
    desk.place.replaceChildren(
        element('div', { class: 'bar' }, desk.lead),
        element('main', {}, element('h1', {}, desk.held.name), element('p', { class: 'story' }, ...withCode(says))),
    );
}

/** @param {string} name @param {import('./problems.js').Problem[]} problems */
function whyNoRun(name, problems) {
    if (problems.some(({ at }) => /^\/services\/[^/]+\/process$/.test(at)))
        return `This scenario starts real processes, which a browser cannot do. It needs the command line: \`partita run ${name} --programs DIR\`.`;
    if (problems.length > 0) return 'This is not a scenario yet. Its run appears here when the file is mended.';
    return 'There is no run of this scenario.';
}

/** The section that is read, and where on the screen it begins; none at the head of the page. */
function section() {
    const sections = [...document.querySelectorAll('main > .section')]
        .filter((section) => section.getClientRects().length > 0)
        .map((section) => ({ id: section.id, top: section.getBoundingClientRect().top }));
    return sections.findLast(({ top }) => top < window.innerHeight / 2) ?? null;
}
