// Light or dark: the system's setting, until the user switches.
import { button } from './parts.js';

const KEY = 'queen-theme';
const root = document.documentElement;

export function restoreTheme() {
    root.style.colorScheme = localStorage.getItem(KEY) ?? '';
}

export function themeButton() {
    return button('Switch theme', () => {
        const opposite = matchMedia('(prefers-color-scheme: dark)').matches ? 'light' : 'dark';
        if (root.style.colorScheme === opposite) localStorage.removeItem(KEY);
        else localStorage.setItem(KEY, opposite);
        restoreTheme();
    });
}
