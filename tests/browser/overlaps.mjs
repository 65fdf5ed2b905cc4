// Finds the texts of a page that cover each other, by their boxes on the screen.

/** Runs in the page. @param {string} selector */
async function findOverlaps(selector) {
    // Replicas slide to their places, and the layout can change between two frames.
    await Promise.allSettled(document.getAnimations().map(({ finished }) => finished));
    await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));

    const root = document.querySelector(selector);

    /** Returns the part of a rectangle that the ancestors of an element do not cut off. */
    function visiblePart(element, { left, right, top, bottom }) {
        const part = { left, right, top, bottom };
        for (let outer = element; outer !== document.body; outer = outer.parentElement) {
            // Chromium reports boxes even within a group of SVG that is not displayed.
            if (getComputedStyle(outer).display === 'none') return { left: 0, right: 0, top: 0, bottom: 0 };
            if (outer instanceof SVGElement || getComputedStyle(outer).overflow === 'visible') continue;

            // All texts scroll together there, so those that are out of view count too.
            if (outer.contains(root) && getComputedStyle(outer).overflowY === 'auto') break;

            const frame = outer.getBoundingClientRect();
            for (const edge of ['left', 'top']) part[edge] = Math.max(part[edge], frame[edge]);
            for (const edge of ['right', 'bottom']) part[edge] = Math.min(part[edge], frame[edge]);
        }
        return part;
    }

    const boxes = [];
    const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
    for (let node = walker.nextNode(); node; node = walker.nextNode()) {
        const element = node.parentElement;
        if (!node.data.trim() || !element.checkVisibility({ visibilityProperty: true })) continue;
        if (getComputedStyle(element).clipPath !== 'none') continue;

        // A tag covers what lies below its whole ground. The box of any other line is taller than its letters.
        const tag = element.closest('svg .tag');
        const range = document.createRange();
        range.selectNodeContents(node);
        // Firefox misplaces a range within a line that is condensed.
        const shape = tag?.querySelector('rect') ?? element.closest('text[textLength]') ?? range;
        for (const { left, right, top, bottom, height } of shape.getClientRects()) {
            const blank = tag ? 1 : height / 5;
            const box = visiblePart(element, { left, right, top: top + blank, bottom: bottom - blank });
            boxes.push({ ...box, owner: tag ?? element.closest('text') ?? node, says: node.data.trim() });
        }
    }

    const depth = (one, other, from, to) => Math.min(one[to], other[to]) - Math.max(one[from], other[from]);
    const meet = (one, other) => depth(one, other, 'left', 'right') > 1 && depth(one, other, 'top', 'bottom') > 1;
    return boxes.flatMap((one, place) =>
        boxes
            .slice(0, place)
            .filter((other) => one.owner !== other.owner && meet(one, other))
            .map((other) => `"${one.says}" covers "${other.says}"`),
    );
}

/**
 * Returns the pairs of texts below a selector that cover each other. A picture may hide a minor text to avoid that, but hiding
 * the label of a cause, a count or a title is a fault too.
 * @param {import('playwright-core').Page} page @param {string} selector
 */
export async function overlapsOf(page, selector) {
    const overlaps = await page.evaluate(findOverlaps, selector);
    const hidden = await page.$$eval(`${selector} :is(.cause, .clock-error, .title, .tally *).is-covered`, (all) =>
        all.map(({ textContent }) => textContent),
    );
    return [...new Set(overlaps), ...hidden.map((says) => `"${says}" is hidden`)];
}
