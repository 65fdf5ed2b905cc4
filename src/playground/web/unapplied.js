// @ts-check
// A field takes effect when the user presses Enter or leaves it, because half a value would be an error. Until then the result is
// dimmed, and the browser asks before it leaves the page.

const MARK = 'is-unapplied';

/** The text fields that change the scenario. */
const FIELDS = 'input:not([type]):is([data-key], [data-goal-field], .seed)';

export function watchUnappliedFields() {
    for (const type of ['input', 'change', 'focusout']) {
        document.addEventListener(type, ({ target }) => {
            if (target instanceof Element && target.matches(FIELDS)) target.classList.toggle(MARK, type === 'input');
        });
    }

    window.addEventListener('beforeunload', (event) => {
        if (document.querySelector(`.${MARK}`)) event.preventDefault();
    });
}
