// @ts-check
// Keeps the texts of a picture apart, and inside their cards. Their sizes depend on the font and the scale, so they are measured.

/** The texts of a drawing, the most important first. Of two that would cover each other, the later one is hidden. */
const TEXT_RANKS = [
    '.title, .tally text',
    '.tag.cause',
    '.tag.message-label',
    '.tag.error-share, .alarm, .guard-queue .words',
    '.tag.clock-error',
    '.tag.held-value',
    '.replica .words:not(.second), .lag',
    '.digit',
    '.words.second, .subtitle, .condition, .guard text',
    '.tag.cargo',
];

/** The box of a line is taller than its letters. This share of its height is blank at the top, and at the bottom. */
const BLANK_SHARE = 0.14;

/** @typedef {{ left: number, right: number, top: number, bottom: number }} Extent */

/** Whether the style sheet displays a shape. Chromium reports boxes even within a group that is not displayed. @param {Element | null} shape @returns {boolean} */
const isDisplayed = (shape) =>
    !(shape instanceof SVGElement) ||
    (getComputedStyle(shape).display !== 'none' && isDisplayed(shape.parentElement));

/** Returns the room that a text or a tag takes on the screen, or null if it is not drawn. @param {Element} shape @returns {Extent | null} */
function extentOf(shape) {
    if (!shape.textContent || !isDisplayed(shape)) return null;

    const { left, right, top, bottom, width, height } = shape.getBoundingClientRect();
    const blank = shape.matches('text') ? height * BLANK_SHARE : 1;
    return width > 0 ? { left, right, top: top + blank, bottom: bottom - blank } : null;
}

/** @param {Extent} one @param {Extent} other */
const extentsMeet = (one, other) =>
    one.left < other.right && other.left < one.right && one.top < other.bottom && other.top < one.bottom;

/** The part of a client's card that is not for the line of a count: its mark and the margins. */
const COUNT_MARGINS = 30;

/** Condenses each line of a count that is wider than its card. Only a tiny picture enlarges them that much. @param {Element} picture */
export function condenseCounts(picture) {
    for (const line of picture.querySelectorAll('.tally text[textLength]')) line.removeAttribute('textLength');
    if (!picture.classList.contains('is-tiny')) return;

    const lines = /** @type {SVGTextElement[]} */ ([...picture.querySelectorAll('.tally text')]);
    const lengths = lines.map((line) => line.getComputedTextLength());
    lines.forEach((line, place) => {
        const room = Number(line.closest('.station')?.querySelector('.shell')?.getAttribute('width')) - COUNT_MARGINS;
        if (lengths[place] <= room) return;
        line.setAttribute('textLength', String(room));
        line.setAttribute('lengthAdjust', 'spacingAndGlyphs');
    });
}

/** Hides each text of a picture that a more important one would cover. @param {Element} picture */
export function hideCoveredTexts(picture) {
    // All are measured before any is changed, so that the browser computes the layout once.
    const texts = TEXT_RANKS.flatMap((selector) => [...picture.querySelectorAll(selector)]);
    const extents = texts.map(extentOf);

    /** @type {Extent[]} */
    const taken = [];
    texts.forEach((text, place) => {
        const extent = extents[place];
        const isCovered = extent !== null && taken.some((other) => extentsMeet(extent, other));
        text.classList.toggle('is-covered', isCovered);
        if (extent && !isCovered) taken.push(extent);
    });
}
