// @ts-check
// The script of the pages without a run: those of a sweep, of a review and of a recorded history.

import { element } from './bus.js';
import { anomalyFigure, showFigures } from './figure.js';
import { preferredTheme, switchTheme } from './theme.js';

document.documentElement.dataset.theme = preferredTheme();
const themeButton = element('button', { class: 'theme', onclick: switchTheme }, 'Light / dark');
const sectionLinks = [...document.querySelectorAll('section > h2')].map((title) => element('a', { href: `#${title.parentElement?.id}` }, title.textContent));
document.body.prepend(element('header', { class: 'bar' }, element('span', { class: 'wordmark' }, 'partita'), element('nav', { 'aria-label': 'Sections' }, ...sectionLinks), themeButton));

// Paper is white, whatever the theme of the screen.
window.addEventListener('beforeprint', () => {
    const { dataset } = document.documentElement;
    const theme = dataset.theme;
    dataset.theme = 'light';
    window.addEventListener('afterprint', () => (dataset.theme = theme), { once: true });
});

const placeOfAnomalies = document.getElementById('anomaly');
/** @type {import('./figure.js').Anomaly[] | null} */
const anomalies = placeOfAnomalies && JSON.parse(document.getElementById('document')?.textContent ?? 'null');
if (anomalies && placeOfAnomalies) showFigures(placeOfAnomalies, anomalies.map((anomaly) => anomalyFigure(anomaly, { faults: [] })));
