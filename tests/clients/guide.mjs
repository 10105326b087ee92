// Puts the code of the guide to jobs into files, as the guide tells its reader to.
import assert from 'node:assert/strict';
import { blocksOf, readPage } from '../lib/markdown.mjs';

export const GUIDE = 'docs/jobs.md';
const FILE_COMMENT = /^(?:\/\/|#) \S*(worker|app|test)\S*\.(?:mjs|py)\n/m;

/* Returns {heading: {worker?, app?, test?}}, with the text of each whole file. */
export function programsOf(language) {
    const [opening, ...blocks] = blocksOf(GUIDE).filter((block) => block.language === language);
    const lines = readPage(GUIDE).split('\n'), programs = {};
    for (const { text, line } of blocks) {
        const heading = lines.slice(0, line).findLast((above) => above.startsWith('## ')).slice(3);
        const [unnamed, ...parts] = text.split(FILE_COMMENT);
        assert.ok(!unnamed && !programs[heading], `${GUIDE}:${line}: a task needs one block, which begins with a file's name`);
        programs[heading] = {};
        for (let i = 0; i < parts.length; i += 2) programs[heading][parts[i]] = (parts[i] === 'test' ? '' : opening.text) + parts[i + 1];
    }
    return programs;
}
