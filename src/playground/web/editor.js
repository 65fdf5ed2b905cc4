// @ts-check
// The editor of a scenario file.

import { acceptCompletion, autocompletion, clearSnippet, closeBrackets, closeBracketsKeymap, completionKeymap, nextSnippetField, prevSnippetField, snippetKeymap, startCompletion } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap, isolateHistory, redo, undo, undoDepth } from '@codemirror/commands';
import { json } from '@codemirror/lang-json';
import { bracketMatching, codeFolding, foldGutter, foldKeymap, indentOnInput, indentUnit } from '@codemirror/language';
import { lintGutter } from '@codemirror/lint';
import { Annotation, ChangeSet, Text, Transaction } from '@codemirror/state';
import { EditorView, drawSelection, highlightActiveLine, highlightActiveLineGutter, keymap, lineNumbers } from '@codemirror/view';
import { altered, originalText } from './altered.js';
import { meaning, source } from './completion.js';
import { changes } from './differences.js';
import { besideList, look } from './look.js';
import { ProblemList, problemKeymap } from './problems.js';
import { Suggestions } from './suggestions.js';
import { find, read } from './syntax.js';

/** Marks changes that the page made. */
const byPage = Annotation.define();

const withPlainLineEnds = (/** @type {string} */ text) => text.replace(/\r\n?/g, '\n');

/** Returns the user's change as a function of a text. If that differs from the one that the user saw, the change moves with its place.
 * @param {import('@codemirror/view').ViewUpdate} update */
function editOf({ startState, changes: typed }) {
    return (/** @type {string} */ text) => {
        const seen = startState.doc.toString();
        const present = withPlainLineEnds(text);
        const meanwhile = ChangeSet.of(changes(seen, present), seen.length);
        return typed.map(meanwhile).apply(Text.of(present.split('\n'))).toString();
    };
}

/** The editor of a scenario file. */
export class Editor {
    /**
     * @param {HTMLElement} place
     * @param {{ schema: any, changed: (text: string, edit: (text: string) => string) => void }} options `changed` hears of each change
     *   by the user, undo and redo included. `edit` makes that change in a text which the page has changed in the meantime.
     */
    constructor(place, { schema, changed }) {
        const suggestions = new Suggestions(schema);
        this.view = new EditorView({
            parent: place,
            extensions: [
                lineNumbers(),
                foldGutter({ openText: '▾', closedText: '▸' }),
                lintGutter(),
                codeFolding(),
                history(),
                drawSelection(),
                indentUnit.of('  '),
                indentOnInput(),
                bracketMatching(),
                closeBrackets(),
                highlightActiveLine(),
                highlightActiveLineGutter(),
                json(),
                autocompletion({ override: [source(suggestions)], icons: false, compareCompletions: () => 0, positionInfo: besideList }),
                meaning(suggestions),
                altered,
                look,
                snippetKeymap.of([
                    { key: 'Tab', run: (view) => acceptCompletion(view) || nextSnippetField(view), shift: prevSnippetField },
                    { key: 'Escape', run: clearSnippet },
                ]),
                keymap.of([{ key: 'Tab', run: acceptCompletion }, ...closeBracketsKeymap, ...defaultKeymap, ...historyKeymap, ...foldKeymap, ...completionKeymap, ...problemKeymap]),
                EditorView.contentAttributes.of({ 'aria-label': 'Scenario', autocapitalize: 'off', autocorrect: 'off', spellcheck: 'false' }),
                EditorView.updateListener.of((update) => {
                    if (update.transactions.some((transaction) => transaction.docChanged && !transaction.annotation(byPage))) changed(update.state.doc.toString(), editOf(update));
                    if (update.selectionSet) this.problems.follow();
                }),
            ],
        });
        this.problems = new ProblemList(this.view);
    }

    get text() {
        return this.view.state.doc.toString();
    }

    /** Replaces the text as one step that can be undone. Only what differs changes, so cursor, folds and scroll position stay.
     * @param {string} text */
    set text(text) {
        const next = withPlainLineEnds(text);
        if (next === this.text) return;

        const { state } = this.view;
        const isFirst = state.doc.length === 0 && undoDepth(state) === 0;
        this.view.dispatch({
            changes: changes(this.text, next),
            annotations: [byPage.of(true), isolateHistory.of('full'), Transaction.addToHistory.of(!isFirst)],
        });
    }

    /** The scenario as it came: lines that differ from it are marked. Without one, none is.
     * @param {string | null} text */
    set original(text) {
        this.view.dispatch({ effects: originalText.of(text) });
    }

    /** Underlines places and lists their problems, in place of the earlier ones of this kind.
     * @param {import('./problems.js').Problem[]} problems
     * @param {'error' | 'warning'} kind */
    show(problems, kind) {
        this.problems.show(problems, kind);
    }

    /** Scrolls to the value at a JSON Pointer and selects it. Answers whether it is there.
     * @param {string} pointer */
    reveal(pointer) {
        const value = find(read(this.text), pointer);
        if (!value) return false;
        this.view.dispatch({ selection: { anchor: value.from, head: value.to }, effects: EditorView.scrollIntoView(value.from, { y: 'center' }) });
        return true;
    }

    /** Opens the suggestions at the cursor, for a button beside a keyboard without Ctrl. */
    suggest() {
        this.view.focus();
        return startCompletion(this.view);
    }

    undo() {
        return undo(this.view);
    }

    redo() {
        return redo(this.view);
    }

    /** Takes the editor down. */
    end() {
        this.view.destroy();
    }
}
