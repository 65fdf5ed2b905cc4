// @ts-check
// The story of a failure with the messages, or the lines of real servers, that decided it. Each message leads to its arrow in the diagram.

import { element } from './bus.js';
import { timeWords } from './model.js';

/** @type {import('./bus.js').View} */
export const DECIDING_MESSAGES = {
    id: 'deciding',
    title: 'The deciding messages',
    lead: '',
    isWanted: (run) => run.story_lines.length > 0,
    mount(place, run, bus) {
        const lead = run.hasProcesses
            ? "Faults, operations and selected lines from the servers' logs. A name in angle brackets stands for that machine's address."
            : 'Faults, operations and selected messages. Choose a message to see it in the diagram.';
        const lines = element('ol', { class: 'story-lines' }, ...run.story_lines.map((line) => storyLine(line, bus)));

        // The readers of a lesson have its narration, and need no fields of messages.
        place.append(
            element('details', { open: !(run.question || run.answer) }, element('summary', {}, lead), lines),
        );
        return () => {};
    },
};

/**
 * @param {import('./model.js').Run['story_lines'][number]} line
 * @param {import('./bus.js').Bus} bus
 */
function storyLine({ at, says, event }, bus) {
    const time = element('span', { class: 'quiet' }, timeWords(at, 1e4));
    if (event === null) return element('li', {}, time, element('span', {}, says));

    const show = () => bus.set('selection', { kind: 'event', index: event });
    return element('li', {}, time, element('button', { class: 'link', onclick: show }, says));
}
