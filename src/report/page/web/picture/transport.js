// @ts-check
// The controls of a clock: play and pause, a slider over the run with its faults, and the time.

import { element } from '../bus.js';
import { svg } from '../plot.js';
import { put, putText } from './marks.js';

/** The number of positions of the slider. */
const SLIDER_STEPS = 1000;

const TRANSPORT_ICONS = {
    Play: 'M5 2.5v11l9-5.5z',
    Pause: 'M4 3h3v10H4zM9 3h3v10H9z',
    Replay: 'M8 2.6V0.6L4.4 3.5L8 6.4V4.4a4.1 4.1 0 1 1-4.1 4.1H2.1A5.9 5.9 0 1 0 8 2.6z',
};

/** Returns a time of a run, with more digits in slow motion. @param {number} time @param {number} end */
const clockWords = (time, end) => (end < 1e9 ? `${(time / 1e6).toFixed(1)} ms` : `${(time / 1e9).toFixed(end < 1e11 ? 3 : 2)} s`);

/** @param {import('./clock.js').Clock} clock */
export function transport(clock) {
    const icon = svg('path', {});
    const button = element('button', { class: 'play-pause', onclick: () => clock.toggle() }, svg('svg', { viewBox: '0 0 16 16', 'aria-hidden': 'true' }, icon));
    const slider = /** @type {HTMLInputElement} */ (element('input', { type: 'range', min: 0, max: SLIDER_STEPS, step: 1, 'aria-label': 'Time' }));
    const share = (/** @type {number} */ time) => `${((100 * Math.min(time, clock.last)) / clock.last).toFixed(2)}%`;
    const faults = clock.runs.flatMap((run) => run.faults.filter(({ started }) => started).slice(0, 100));
    const bands = faults.map(({ from, to }) => element('i', { style: `left: ${share(from)}; width: ${share(to - from)}` }));
    const locked = element('b', {});
    const [when, pace] = [element('span', { class: 'clock-time' }), element('span', { class: 'clock-pace' })];
    slider.addEventListener('input', () => {
        const time = (Number(slider.value) / SLIDER_STEPS) * clock.last;
        clock.pause();
        clock.seek(time);
    });
    slider.addEventListener('keydown', (event) => {
        const direction = /** @type {1 | -1 | undefined} */ ({ ArrowRight: 1, ArrowUp: 1, ArrowLeft: -1, ArrowDown: -1 }[event.key]);
        if (event.key === ' ') clock.toggle();
        else if (direction) {
            clock.pause();
            clock.step(direction);
        } else return;
        event.preventDefault();
        event.stopPropagation();
    });
    const show = () => {
        const action = clock.isPlaying ? 'Pause' : clock.time >= clock.bound ? 'Replay' : 'Play';
        put(icon, 'd', TRANSPORT_ICONS[action]);
        put(button, 'aria-label', action);
        put(locked, 'style', `left: ${share(clock.bound)}`);
        slider.value = String(Math.round((clock.time / clock.last) * SLIDER_STEPS));
        putText(when, clockWords(clock.time, clock.last));
        // A screen reader would announce each frame.
        if (!clock.isPlaying) put(slider, 'aria-valuetext', clockWords(clock.time, clock.last));
        putText(pace, !clock.isPlaying ? '' : clock.isSkipping() ? 'skipping ahead' : 'slow motion');
    };
    clock.addEventListener('time', show);
    clock.addEventListener('state', show);
    show();
    return element('div', { class: 'transport' }, button, element('div', { class: 'rail' }, element('div', {}, ...bands, locked), slider), element('div', { class: 'clock-words' }, when, pace));
}
