// @ts-check
// The whole file in the editor.

import { element } from '../../report/page/web/bus.js';
import { Editor } from './editor.js';

/** @param {import('./desk.js').Desk} desk */
export function sheet(desk) {
    const place = element('div', { class: 'sheet' });
    /** @type {Editor | null} */
    let editor = null;
    /** It comes after the first run. @type {any} */
    let schema = null;
    const draw = () => {
        if (!schema || place.hidden) return;
        editor ??= new Editor(place, { schema, changed: (text) => void desk.write(text) });
        if (editor.text !== desk.held.text) editor.text = desk.held.text;
        editor.original = desk.came.text || null;
        editor.show(desk.problems, 'error');
        editor.show(desk.warnings, 'warning');
    };
    desk.on(['text', 'problems'], draw);
    place.addEventListener('shown', draw);
    const know = (/** @type {import('./picker.js').Catalogue} */ catalogue) => {
        schema = catalogue.schema;
        draw();
    };
    return Object.assign(place, { know });
}
