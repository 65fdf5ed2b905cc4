// @ts-check
// The whole file in the editor. Each keystroke is an action.

import { element } from '../../report/page/web/bus.js';
import { Editor } from './editor.js';

/** @param {import('./desk.js').Desk} desk */
export function sheet(desk) {
    const place = element('div', { class: 'sheet' });
    /** @type {Editor | null} */
    let editor = null;
    /** It comes after the first run. @type {any} */
    let schema = null;
    /** The reading whose problems the editor shows. They move with the text until the next one. @type {import('./desk.js').Reading | null} */
    let marked = null;

    function draw() {
        // While actions wait, the editor may hold keystrokes that the state does not have yet.
        if (!schema || place.hidden || desk.history.isApplying) return;
        editor ??= new Editor(place, { schema, changed: (_, edit) => desk.type(edit) });
        editor.text = desk.held.text;

        const reading = desk.currentReading;
        if (!reading || reading === marked) return;
        marked = reading;
        editor.original = desk.came.text || null;
        editor.show(desk.problems, 'error');
        editor.show(reading.warnings, 'warning');
    }

    desk.on(['text'], draw);
    place.addEventListener('shown', draw);
    const know = (/** @type {import('./picker.js').Catalogue} */ catalogue) => {
        schema = catalogue.schema;
        draw();
    };
    return Object.assign(place, { know });
}
