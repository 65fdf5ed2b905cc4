// @ts-check
// The figure of an anomaly: its drawings with a sentence for each arrow, its explanation, and the same as a table.

import { element, table, withCode } from './bus.js';
import { Timeline } from './timeline.js';

/** @typedef {{ name: string, observed: string, explanation: string, drawings: import('./timeline.js').Drawing[] }} Anomaly */

/**
 * Returns the figure, and the function that draws it for its present width.
 * @param {Anomaly} anomaly
 * @param {import('./timeline.js').Surroundings} surroundings
 */
export function anomalyFigure({ name, observed, explanation, drawings }, surroundings) {
    const places = drawings.map(() => element('div', { class: 'anomaly-drawing' }));
    const parts = drawings.map(({ arrows, notes }, i) => {
        const isNumbered = arrows.some(({ kind }) => kind !== 'loss');
        const sentences = arrows.map(({ sentence }) => element(isNumbered ? 'li' : 'p', { class: 'arrow-sentence' }, sentence));
        return element('div', { class: 'part' }, places[i], ...(isNumbered ? [element('ol', {}, ...sentences)] : sentences), ...notes.map((note) => element('p', {}, note)));
    });

    const key = element('p', { class: 'quiet' });
    const rows = drawings.flatMap(({ rows }) => rows.map(({ id, part, words, times }) => [id, part, words, times.join(' to ')]));
    const whole = element(
        'figure',
        { class: 'anomaly' },
        element('figcaption', {}, element('h3', {}, name), element('span', {}, observed)),
        explanation ? element('p', { class: 'anomaly-explanation' }, ...withCode(explanation)) : null,
        ...parts,
        rows.length > 0 && key,
        rows.length > 0 && element('details', { class: 'twin' }, element('summary', {}, 'The same as a table'), table(name, ['operation', 'part', 'what', 'when'], rows)),
    );

    const draw = () => {
        const timelines = drawings.map((drawing, i) => new Timeline(drawing, surroundings, Math.max(places[i].clientWidth, 320)));
        timelines.forEach(({ picture }, i) => places[i].replaceChildren(picture));

        const hints = ['A bar reaches from the invocation of an operation to its answer; a hollow one was never answered. Times are in order, but not to scale.'];
        if (drawings.some(({ rows }) => new Set(rows.map(({ value }) => value)).size > 1)) hints.push('Within a drawing, bars with the same value have the same colour.');
        if (drawings.some(({ sightings }) => sightings.length > 0)) hints.push('A dotted line leads from a write to an operation that found the same value.');
        key.textContent = hints.join(' ');
    };
    return { whole, draw };
}

/**
 * Shows figures, and draws them again when their width changes.
 * @param {HTMLElement} place
 * @param {ReturnType<typeof anomalyFigure>[]} figures
 */
export function showFigures(place, figures) {
    place.append(...figures.map(({ whole }) => whole));
    const redraw = () => figures.forEach(({ draw }) => draw());
    const resize = new ResizeObserver(redraw);
    resize.observe(place);
    redraw();
    return { redraw, stop: () => resize.disconnect() };
}
