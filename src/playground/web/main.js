// @ts-check
// The playground: a course, and a desk on which any scenario runs. The address decides which of the two is shown.

import { element } from '../../report/page/web/bus.js';
import { build } from './build.js';
import { controls } from './controls.js';
import { Course } from './course/course.js';
import { addressedCourse, askForCourse, courseName } from './course/own.js';
import { COURSE, LESSONS, WORKSHOP, lessonWith, positionIn, startOf, useCourse } from './course/syllabus.js';
import { ACTIONS_IN_ADDRESS, Welcome } from './course/welcome.js';
import { Desk } from './desk.js';
import { Dock } from './dock.js';
import { Engine } from './engine.js';
import { menu } from './menu.js';
import { Picker } from './picker.js';
import { renewAddress, restoreAddress } from './reload.js';
import { reviewPanel } from './review/panel.js';
import { seeds } from './seeds.js';
import { heldBy } from './share.js';
import { sheet } from './sheet.js';
import { touch } from './touch.js';
import { watchUnappliedFields } from './unapplied.js';
import { unpackEngine } from './unpack.js';
import { why } from './why.js';

/** The scenario that is shown in place of one whose link is damaged. */
const FIRST = 'first/majority-register';

const DAMAGED = 'The link is damaged: perhaps its end was cut off.';

const part = (/** @type {string} */ id) => document.getElementById(id)?.textContent ?? '';

async function start() {
    const original = /** @type {HTMLElement} */ (document.documentElement.cloneNode(true));
    const builtIn = part('own-course') ? JSON.parse(part('own-course')) : WORKSHOP;
    useCourse(builtIn);
    await restoreAddress();
    watchUnappliedFields();

    const engine = Engine.of(unpackEngine(part('engine'), part('brotli-decoder')), part('worker'));
    const place = element('div', { id: 'page' });
    const lead = element('span', { class: 'lead-in' }, element('span', { class: 'wordmark' }, 'partita'));
    const desk = new Desk(engine, place, lead);
    const course = new Course(desk, () => picker.open());
    const currentRoute = () => (course.position ?? (desk.isShown && desk.lesson ? positionIn(desk.lesson) : null))?.route ?? null;
    const picker = new Picker(desk, (position) => void course.go(position), () => welcome, currentRoute);
    /** @type {Welcome} */
    const welcome = new Welcome(desk, course, picker, original);
    lead.append(picker.button, lessonButton(desk, course));
    const dock = new Dock(desk, { Change: controls, Break: touch, Build: build, Review: reviewPanel, Seeds: seeds, File: sheet, 'Why?': why });
    // For a hand on the keys; else everything on the page comes first.
    lead.prepend(element('button', { class: 'tool skip', onclick: () => (dock.tabs[dock.opened] ?? dock.tabs[0]).focus() }, 'To the controls'));
    document.body.replaceChildren(welcome.element, course.element, place, dock.element, menu(desk), picker.dialog);
    const route = async () => {
        const name = courseName();
        const wanted = addressedCourse();
        welcome.use(wanted ?? builtIn);

        // A scenario on the desk needs no course.
        const isScenario = /[#&]play=/.test(location.hash);
        if (name !== null && !wanted && !isScenario) return welcome.show([askForCourse(name)]);
        if (!location.hash || ACTIONS_IN_ADDRESS.test(location.hash)) return welcome.show();
        if (!isScenario) {
            const position = positionIn(location.hash);
            return course.show(position ?? startOf(LESSONS[0]), position ? '' : 'The link names a lesson that does not exist. This is the first one instead.');
        }
        const held = await heldBy(location.hash);
        if (held && (!desk.isShown || location.hash !== (await desk.address()))) await desk.open(held, true);
        else if (!held && desk.isShown) desk.fail(DAMAGED);
        else if (!held) await desk.open({ name: FIRST, seed: null, text: null }, true).then(() => desk.fail(`${DAMAGED} This is the first scenario instead.`));
    };
    window.addEventListener('hashchange', () => renewAddress().then(route));
    // Two entries of the browser's history may differ only in their course.
    window.addEventListener('popstate', () => (addressedCourse() ?? builtIn) !== COURSE && route());
    // Links of the page lead to its sections; the address belongs to the scenario.
    document.addEventListener('click', (event) => {
        const link = event.target instanceof Element ? event.target.closest('a[href^="#"]') : null;
        if (!link) return;
        event.preventDefault();
        document.getElementById(link.getAttribute('href')?.slice(1) ?? '')?.scrollIntoView();
    });
    Object.assign(window, { playground: desk, course });
    const routed = route();
    // A lesson and the sandbox need no catalogue, and come sooner without it.
    if (course.position) await routed;
    await welcome.sandbox?.ready;
    const beside = engine.twin();
    const catalogue = await beside.ask({ catalogue: {} }).finally(() => beside.end());
    picker.fill(catalogue);
    dock.know(catalogue);
}

/** Returns the button that leads from the desk to the lesson that its scenario belongs to. @param {Desk} desk @param {Course} course */
function lessonButton(desk, course) {
    const target = () => (desk.lesson ? positionIn(desk.lesson) : lessonWith(desk.held.name));
    const button = element('button', { class: 'tool', 'data-course': 'return', onclick: () => void course.go(target() ?? startOf(LESSONS[0])) }, '← Lesson');
    desk.on(['opened'], () => (button.hidden = !target()));
    return button;
}

void start();
