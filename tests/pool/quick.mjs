// Which jobs of make test-all belong to make test: those of the files in quick.txt.
import fs from 'node:fs';

export const QUICK_FILES = fs.readFileSync(new URL('quick.txt', import.meta.url), 'utf8').split('\n').filter((line) => /^[^#]/.test(line));

export const LEFT_OUT = 'left out: the linters, and every test that tests/pool/quick.txt does not list; '
    + 'make help says what make test-all and make test-release add';

/** @type {(job: import('./pool.mjs').Job) => boolean} */
export const isQuick = (job) => job.suite !== 'unit-sanitize' && QUICK_FILES.includes(job.source ?? job.name);
