// @ts-check
// Problems of a scenario: underlined where they are, and listed below the text.

import { forEachDiagnostic, nextDiagnostic, previousDiagnostic, setDiagnostics } from '@codemirror/lint';
import { EditorView } from '@codemirror/view';
import { element } from '../../report/page/web/bus.js';
import { prose } from './look.js';

/**
 * @typedef {object} Problem
 * @property {number} from in units of UTF-16
 * @property {number} to
 * @property {string} says
 * @property {string | null} label
 * @property {string | null} help
 * @property {number} line
 * @property {string} at a JSON Pointer
 *
 * @typedef {import('@codemirror/lint').Diagnostic} Diagnostic
 */

/** Goes to the next or previous problem, and reads it out.
 * @param {(view: EditorView) => boolean} go
 * @returns {import('@codemirror/view').Command} */
const to = (go) => (view) => {
    if (!go(view)) return false;
    const { from } = view.state.selection.main;
    forEachDiagnostic(view.state, ({ message }, start) => start === from && view.dispatch({ effects: EditorView.announce.of(message) }));
    return true;
};

/** @type {import('@codemirror/view').KeyBinding[]} */
export const problemKeymap = [{ key: 'F8', run: to(nextDiagnostic), shift: to(previousDiagnostic) }];

/** The problems of an editor's text. */
export class ProblemList {
    /** @param {EditorView} view */
    constructor(view) {
        this.view = view;
        this.element = element('ol', { class: 'problems', 'aria-label': 'Problems', 'aria-live': 'polite', hidden: true });
        /** @type {Record<'error' | 'warning', Diagnostic[]>} */
        this.shown = { error: [], warning: [] };
        /** @type {Map<Diagnostic, HTMLElement>} */
        this.items = new Map();
        view.dom.append(this.element);
    }

    /** @param {Problem[]} problems
     * @param {'error' | 'warning'} kind */
    show(problems, kind) {
        const most = this.view.state.doc.length;
        // The text may have got shorter since it was read.
        const within = (/** @type {number} */ at) => Math.min(at, most);
        const made = problems.map((problem) => {
            const { from, to, says, label, help, line } = problem;
            /** @type {Diagnostic} */
            const diagnostic = { from: within(from), to: within(to), severity: kind, message: [says, label, help].filter(Boolean).join('. '), renderMessage: () => told(problem) };
            const item = element('li', { class: kind }, element('button', { type: 'button', onclick: () => this.go(diagnostic) }, element('span', { class: 'line' }, `Line ${line}`), told(problem)));
            this.items.set(diagnostic, item);
            return diagnostic;
        });
        for (const old of this.shown[kind]) this.items.delete(old);
        // The others have moved with the text.
        forEachDiagnostic(this.view.state, (diagnostic, from, to) => Object.assign(diagnostic, { from, to }));
        this.shown[kind] = made;
        const all = [...this.shown.error, ...this.shown.warning];
        this.view.dispatch(setDiagnostics(this.view.state, all));
        this.element.replaceChildren(...all.flatMap((diagnostic) => this.items.get(diagnostic) ?? []));
        this.element.hidden = all.length === 0;
        this.follow();
    }

    /** Selects the place of a problem.
     * @param {Diagnostic} wanted */
    go(wanted) {
        forEachDiagnostic(this.view.state, (diagnostic, from, to) => {
            if (diagnostic !== wanted) return;
            this.view.dispatch({ selection: { anchor: from, head: to }, effects: EditorView.scrollIntoView(from, { y: 'center' }) });
            this.view.focus();
        });
    }

    /** Marks the problem at the cursor. */
    follow() {
        const { head } = this.view.state.selection.main;
        forEachDiagnostic(this.view.state, (diagnostic, from, to) => {
            this.items.get(diagnostic)?.setAttribute('aria-current', String(from <= head && head <= to));
        });
    }
}

/** What is wrong, what the place should hold, and how to fix it.
 * @param {Problem} problem */
function told({ says, label, help }) {
    return element('span', { class: 'problem' }, prose(says), label ? prose(label) : null, help ? prose(help) : null);
}
