// @ts-check
// Amounts and figures: the measured values in the document of a run, and their printed forms.

/**
 * A number in the unit in which reports print it: a unit of time, `%`, or none. `never` is a wait that did not end.
 * @typedef {{ number: number, unit: string } | 'never'} Amount
 *
 * The identity of a figure. `subject` is a client or a service, and `during` says that only the time of the faults counts.
 * @typedef {{ name: string, subject: string | null, during: boolean }} FigureId
 *
 * `amount` is null if the figure has no value, or only the words in `text`.
 * @typedef {FigureId & { amount: Amount | null, text: string }} Figure
 */

/** Nanoseconds by unit. @type {Record<string, number>} */
const TIME_UNITS = { ns: 1, us: 1e3, ms: 1e6, s: 1e9 };

/** @param {string} unit */
export const isTimeUnit = (unit) => Object.hasOwn(TIME_UNITS, unit);

/** Returns a time in nanoseconds, and any other amount as its number. @param {Amount} amount */
export function magnitude(amount) {
    return amount === 'never' ? Infinity : amount.number * (isTimeUnit(amount.unit) ? TIME_UNITS[amount.unit] : 1);
}

/** Returns the nanoseconds of a duration of a resolved scenario, such as `1500ms`. @param {string} text */
export function nanosecondsIn(text) {
    const [, number, unit] = /^([\d.]+)(\w+)$/.exec(text) ?? [];
    return Number(number) * ({ ...TIME_UNITS, m: 60e9, h: 3600e9, d: 86400e9 }[unit] ?? NaN);
}

const PLAIN_DIGITS = new Intl.NumberFormat('en-US', { useGrouping: false, maximumFractionDigits: 9 });

/** Prints an amount. @param {Amount} amount @param {string} space stands before any unit but `%` */
export function amountText(amount, space = '') {
    if (amount === 'never') return amount;
    const { number, unit } = amount;
    return `${PLAIN_DIGITS.format(number)}${unit === '' || unit === '%' ? '' : space}${unit}`;
}

/**
 * Returns the label of a figure, such as `latency p99 of shoppers during faults`.
 * @param {FigureId} figure
 * @param {string} name replaces the figure's own name
 * @param {string} preposition stands before the subject
 */
export function figureLabel(figure, name = figure.name, preposition = 'of') {
    return `${name.replaceAll('_', ' ')}${figure.subject === null ? '' : ` ${preposition} ${figure.subject}`}${figure.during ? ' during faults' : ''}`;
}
