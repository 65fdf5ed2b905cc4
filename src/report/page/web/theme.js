// @ts-check
// The reader's choice between the light and the dark theme, which the browser keeps.

const THEME_KEY = 'partita.theme';

/** Returns the theme that was chosen last, or else that of the system. @returns {'light' | 'dark'} */
export function preferredTheme() {
    try {
        const kept = localStorage.getItem(THEME_KEY);
        if (kept === 'light' || kept === 'dark') return kept;
    } catch {
        // The browser stores nothing for this page.
    }
    return window.matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
}

/** Switches to the other theme, keeps the choice, and returns it. */
export function switchTheme() {
    const theme = document.documentElement.dataset.theme === 'dark' ? 'light' : 'dark';
    document.documentElement.dataset.theme = theme;
    try {
        localStorage.setItem(THEME_KEY, theme);
    } catch {
        // The choice lasts until the page is closed.
    }
    return theme;
}
