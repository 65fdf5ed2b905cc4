// @ts-check
// The script of the pages without a run: those of a sweep and of a recorded history.

import { element } from './bus.js';
import { anomalyFigure, showFigures } from './figure.js';
import { preferredTheme, switchTheme } from './theme.js';

document.documentElement.dataset.theme = preferredTheme();
const themeButton = element('button', { class: 'theme', onclick: switchTheme }, 'Light / dark');
const sectionLinks = [...document.querySelectorAll('section > h2')].map((title) => element('a', { href: `#${title.parentElement?.id}` }, title.textContent));
document.body.prepend(element('div', { class: 'bar' }, element('span', { class: 'wordmark' }, 'partita'), element('nav', { 'aria-label': 'Sections' }, ...sectionLinks), themeButton));

/** @type {import('./figure.js').Anomaly[] | null} */
const anomalies = JSON.parse(document.getElementById('document')?.textContent ?? 'null');
const placeOfAnomalies = document.getElementById('anomaly');
if (anomalies && placeOfAnomalies) showFigures(placeOfAnomalies, anomalies.map((anomaly) => anomalyFigure(anomaly, { faults: [] })));
