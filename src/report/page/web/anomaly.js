// @ts-check
// The view of anomalies: the drawings of each refuted safety check, over the faults that its explanation names.

import { anomalyFigure, showFigures } from './figure.js';
import { faultLabel } from './verdict.js';

/** @type {import('./bus.js').View} */
export const ANOMALY = {
    id: 'anomaly',
    title: 'The anomaly',
    lead: 'The operations that show what went wrong, with what they wrote and found. Choose one to see its messages below.',
    isWanted: (run) => run.checks.some(({ drawings }) => drawings.length > 0),
    mount(place, run, bus) {
        const choose = (/** @type {number} */ index) => bus.set('selection', { kind: 'operation', index });
        const checks = run.checks.filter(({ drawings }) => drawings.length > 0);
        const figures = checks.map((check) => {
            const named = run.faults.filter(({ id, started }) => started && check.faults.includes(id));
            const faults = named.map((fault) => ({ name: faultLabel(run, fault), from: fault.from, to: fault.to }));
            // The sentences of a cycle are its explanation.
            const isCycle = check.drawings[0].arrows.some(({ kind }) => kind === 'dependency');
            return anomalyFigure({ ...check, explanation: isCycle ? '' : check.explanation }, { faults, choose });
        });

        const { redraw, stop } = showFigures(place, figures);
        const end = bus.on('printing', redraw);
        return () => (end(), stop());
    },
};
