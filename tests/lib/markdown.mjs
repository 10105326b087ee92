// Reads the Markdown pages of this repository: their fenced blocks, anchors and links.
import fs from 'node:fs';
import path from 'node:path';
import { checkout } from './instance.mjs';

const FENCE = /^[ >]*(```+|~~~+)(.*)\n([^]*?)^[ >]*\1$/gm;

export function readPage(page) {
    return fs.readFileSync(path.join(checkout, page), 'utf8');
}

/* [{language, text, line}], in the page's order. */
export function blocksOf(page) {
    const text = readPage(page);
    return [...text.matchAll(FENCE)].map((match) => ({
        language: match[2].trim(),
        text: match[3],
        line: text.slice(0, match.index).split('\n').length,
    }));
}

export function proseOf(page) {
    return readPage(page).replace(FENCE, '');
}

/* The anchors that GitHub gives the headings. A repeated heading gets -1, -2 and so on. */
export function anchorsOf(page) {
    const seen = new Map();
    return [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map(([, heading]) => {
        const anchor = heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-');
        const repeats = seen.get(anchor) ?? 0;
        seen.set(anchor, repeats + 1);
        return repeats === 0 ? anchor : `${anchor}-${repeats}`;
    });
}

/* The targets of links and images that have no scheme. */
export function relativeLinksOf(page) {
    const prose = proseOf(page).replace(/`[^`\n]*`/g, '');
    return [...prose.matchAll(/\]\(([^)\s]+)[^)]*\)|^\[[^\]]+\]: +(\S+)/gm)]
        .map(([, inline, reference]) => inline ?? reference)
        .filter((target) => !/^[a-z]+:/.test(target));
}
