// @ts-check
// The editor's looks: colours are those of the page, light and dark.

import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { Decoration, EditorView, ViewPlugin, tooltips } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { element, withCode } from '../../report/page/web/bus.js';

/** @typedef {import('@codemirror/view').Rect} Rect */

const wash = (/** @type {string} */ name, /** @type {number} */ share) => `color-mix(in srgb, var(--${name}) ${share}%, transparent)`;

const wave = (/** @type {string} */ name) => ({
    backgroundImage: 'none',
    textDecoration: `underline wavy var(--${name}) 1px`,
    textUnderlineOffset: '3px',
    textDecorationSkipInk: 'none',
});

const theme = EditorView.theme({
    '&': { height: '100%', color: 'var(--ink)', backgroundColor: 'var(--sheet)', fontSize: '0.85rem' },
    '&.cm-focused': { outline: 'none' },
    '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '1.6' },
    '.cm-content': { padding: '0.6rem 0', caretColor: 'var(--accent)' },
    '.cm-cursor, .cm-dropCursor': { borderLeft: '2px solid var(--accent)' },
    '& > .cm-scroller > .cm-selectionLayer .cm-selectionBackground': { background: wash('accent', 14) },
    '&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground': { background: wash('accent', 24) },
    '.cm-activeLine': { backgroundColor: 'transparent' },
    '&.cm-focused .cm-activeLine': { backgroundColor: wash('faint', 50) },
    '&.cm-focused .cm-matchingBracket': { backgroundColor: wash('accent', 18), borderRadius: '2px' },
    '&.cm-focused .cm-nonmatchingBracket': { backgroundColor: wash('bad', 20) },
    '.cm-gutters': { backgroundColor: 'var(--sheet)', color: wash('soft', 70), border: 'none', paddingLeft: '0.2rem' },
    '.cm-activeLineGutter': { backgroundColor: 'transparent', color: 'var(--ink)' },
    '.cm-lineNumbers .cm-gutterElement': { minWidth: '2.2em', fontSize: '0.92em' },
    '.cm-foldGutter .cm-gutterElement': { padding: '0 0.3rem', cursor: 'pointer', opacity: '0.55' },
    '.cm-foldGutter .cm-gutterElement:hover': { opacity: '1' },
    '.cm-foldPlaceholder': { margin: '0 0.2em', padding: '0 0.5em', border: 'none', borderRadius: '999px', backgroundColor: 'var(--faint)', color: 'var(--soft)' },
    '.cm-altered': { boxShadow: `inset 2px 0 0 ${wash('accent', 55)}` },
    '.cm-gutter-lint': { width: '0.9rem' },
    '.cm-gutter-lint .cm-gutterElement': { padding: '0.42rem 0 0 0.2rem' },
    '.cm-lint-marker': { width: '0.5rem', height: '0.5rem', borderRadius: '50%' },
    '.cm-lint-marker-error': { background: 'var(--bad)', content: 'none' },
    '.cm-lint-marker-warning': { background: 'var(--unsure)', content: 'none' },
    '.cm-lintRange-error': wave('bad'),
    '.cm-lintRange-warning': wave('unsure'),
    '.cm-lintRange-active': { backgroundColor: 'var(--bad-wash)' },
    '.cm-lintPoint-error:after': { borderBottomColor: 'var(--bad)' },
    '.cm-lintPoint-warning:after': { borderBottomColor: 'var(--unsure)' },
    '.cm-snippetField': { backgroundColor: wash('accent', 12), borderRadius: '2px' },
    '.cm-tooltip': { border: '1px solid var(--rule)', borderRadius: '8px', backgroundColor: 'var(--sheet)', color: 'var(--ink)', boxShadow: '0 6px 24px #0002' },
    '.cm-tooltip .meaning, .cm-tooltip .cm-diagnostic, .cm-tooltip.cm-completionInfo': { maxWidth: 'min(26rem, 92vw)', padding: '0.5rem 0.8rem', font: '0.85rem/1.45 var(--sans)' },
    '.cm-tooltip-section:not(:first-child)': { borderTop: '1px solid var(--rule)' },
    '.cm-diagnostic': { borderLeft: '3px solid var(--bad)', marginLeft: '0' },
    '.cm-diagnostic-warning': { borderLeftColor: 'var(--unsure)' },
    '.cm-tooltip code': { fontFamily: 'var(--mono)', fontSize: '0.92em' },
    '.cm-tooltip.cm-tooltip-autocomplete > ul': { minWidth: '15rem', maxHeight: '17rem', padding: '0.25rem', fontFamily: 'var(--mono)', fontSize: '0.82rem' },
    '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { display: 'flex', alignItems: 'baseline', gap: '1.5rem', justifyContent: 'space-between', padding: '0.22rem 0.6rem', borderRadius: '5px', lineHeight: '1.5' },
    '.cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]': { backgroundColor: 'var(--faint)', color: 'var(--ink)' },
    '.cm-completionMatchedText': { textDecoration: 'none', fontWeight: '700', color: 'var(--accent)' },
    '.cm-completionDetail': { marginLeft: '0', color: 'var(--soft)', font: '0.78rem/1 var(--sans)' },
    '.problems': { flex: 'none', maxHeight: '30%', margin: '0', padding: '0.3rem', overflowY: 'auto', listStyle: 'none', borderTop: '1px solid var(--rule)', font: '0.85rem/1.45 var(--sans)' },
    '.problems[hidden]': { display: 'none' },
    '.problems button': { display: 'flex', gap: '0.9rem', width: '100%', padding: '0.35rem 0.7rem', border: 'none', borderRadius: '5px', background: 'none', textAlign: 'left', cursor: 'pointer' },
    '.problems button:hover, .problems [aria-current="true"] button': { backgroundColor: 'var(--faint)' },
    '.problems .line': { flex: 'none', minWidth: '4em', color: 'var(--bad)', fontWeight: '600' },
    '.problems .warning .line': { color: 'var(--unsure)' },
    '.problem > :not(:first-child)': { color: 'var(--soft)' },
    '.problem code': { fontFamily: 'var(--mono)', fontSize: '0.92em' },
    '@media (pointer: coarse)': {
        '.cm-tooltip.cm-tooltip-autocomplete > ul': { maxHeight: '11rem' },
        '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { paddingBlock: '0.5rem' },
    },
    '@media (max-width: 40rem)': {
        '.cm-foldGutter': { display: 'none !important' },
        '.cm-gutter-lint': { width: '0.7rem' },
    },
});

const colours = HighlightStyle.define([
    { tag: tags.propertyName, color: 'var(--accent)' },
    { tag: tags.string, color: 'var(--ink)' },
    { tag: [tags.number, tags.bool, tags.null], color: 'var(--k3)' },
    { tag: [tags.separator, tags.brace, tags.squareBracket], color: 'var(--soft)' },
]);

/** Lets what does not fit into a line continue below its beginning. */
const hanging = ViewPlugin.define(
    (view) => ({
        decorations: indented(view),
        update(update) {
            if (update.docChanged || update.viewportChanged) this.decorations = indented(update.view);
        },
    }),
    { decorations: (plugin) => plugin.decorations },
);

/** @param {EditorView} view */
function indented(view) {
    /** @type {import('@codemirror/state').Range<Decoration>[]} */
    const lines = [];
    for (const { from, to } of view.visibleRanges) {
        for (let at = from; at <= to;) {
            const line = view.state.doc.lineAt(at);
            const width = Math.min(line.text.search(/\S|$/) + 2, 16);
            lines.push(Decoration.line({ attributes: { style: `padding-left: calc(0.5rem + ${width}ch); text-indent: -${width}ch` } }).range(line.from));
            at = line.to + 1;
        }
    }
    return Decoration.set(lines, true);
}

/** The part of the page that can be seen: a phone's keyboard covers the rest. */
const seen = tooltips({
    tooltipSpace() {
        const { offsetLeft: left, offsetTop: top, width, height } = window.visualViewport ?? { offsetLeft: 0, offsetTop: 0, width: innerWidth, height: innerHeight };
        return { left, top, right: left + width, bottom: top + height };
    },
});

/** Puts the description of a suggestion beside the list, or where there is no room, below or above it.
 * @type {(view: EditorView, list: Rect, option: Rect, info: Rect, space: Rect) => { style: string, class: string }} */
export function besideList(_, list, option, info, space) {
    const width = info.right - info.left;
    const side = space.right - list.right > width ? 'right' : list.left - space.left > width ? 'left' : null;
    if (side) return { style: `top: ${option.top - list.top}px`, class: `cm-completionInfo-${side}` };
    const edge = space.bottom - list.bottom > info.bottom - info.top ? 'top' : 'bottom';
    return { style: `${edge}: 100%; left: 0; width: 100%; max-width: none`, class: '' };
}

export const look = [theme, syntaxHighlighting(colours), hanging, seen, EditorView.lineWrapping];

/** A description, in which backticks enclose code.
 * @param {string} says
 * @param {string} [name] */
export function prose(says, name = 'prose') {
    return element('div', { class: name }, ...withCode(says));
}
