// Puts the code of the guide to jobs into files, as the guide tells its reader to.
import assert from 'node:assert/strict';
import { blocksOf, readPage } from '../lib/markdown.mjs';

export const GUIDE = 'docs/jobs.md';
const FILE_COMMENT = /^(?:\/\/|#) \S*(tasks|worker|app|test)\S*\.(?:mjs|py)\n/m;
const DEFINED = /(?<=^(?:export const|def|class) )\w+|^\w+(?= = )/gm;
const IMPORTS = { js: (names) => `import { ${names} } from './tasks.mjs';\n`, python: (names) => `from tasks import ${names}\n` };

/* Returns {heading: {tasks?, worker?, app?, test?}}, as the guide prints them. */
function partsOf(language) {
    const lines = readPage(GUIDE).split('\n'), sections = {};
    for (const { text, line } of blocksOf(GUIDE).filter((block) => block.language === language)) {
        const heading = lines.slice(0, line).findLast((above) => above.startsWith('## ')).slice(3);
        const [unnamed, ...parts] = text.split(FILE_COMMENT);
        assert.ok(!unnamed && !sections[heading], `${GUIDE}:${line}: a section needs one block, which begins with a file's name`);
        sections[heading] = {};
        for (let i = 0; i < parts.length; i += 2) sections[heading][parts[i]] = parts[i + 1];
    }
    return sections;
}

/* The module of a reader who has followed the whole guide. */
export const allTasksOf = (language) => Object.values(partsOf(language)).map(({ tasks }) => tasks).join('');

/* Like partsOf, with whole files. `tasks` has only the parts that the section names, because their imports are slow. */
export function programsOf(language) {
    const definitions = [];
    return Object.fromEntries(Object.entries(partsOf(language)).map(([heading, parts], index) => {
        if (parts.tasks) definitions.push(parts.tasks);
        if (index === 0) return [heading, parts];
        const words = Object.values(parts).join().match(/\w+/g);
        const tasks = definitions.filter((text) => text.match(DEFINED).some((name) => words.includes(name))).join('');
        const whole = (text) => text && IMPORTS[language](tasks.match(DEFINED)) + text;
        return [heading, { tasks, worker: whole(parts.worker), app: whole(parts.app), test: whole(parts.test) }];
    }));
}
