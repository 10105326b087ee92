// The names of the dashboard's pages, from its own menu.
import fs from 'node:fs';

const main = fs.readFileSync(new URL('../../../nginx/dashboard/main.js', import.meta.url), 'utf8');

export const PAGES = new Set([...main.matchAll(/([\w-]+)'?: \w+Page\b/g)].map(([, page]) => page));
