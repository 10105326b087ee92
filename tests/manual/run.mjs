// node tests/manual/run.mjs FILE: runs a file of files.mjs, as the latest release has it, against today's build and packages.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { RELEASES, skipWithout } from '../lib/release.mjs';
import report from '../pool/reporter.mjs';
import { ADMITTED } from './admitted.mjs';
import { MANUAL_TESTS } from './files.mjs';
import { prepareTree } from './tree.mjs';
import { problemsOf } from './verdict.mjs';

/**
 * @param {string} file
 * @param {string} tree an empty directory
 * @returns {Promise<boolean>} whether it passed, but for the admitted differences
 */
async function check(file, tree) {
    await prepareTree(tree);
    process.chdir(tree);
    // The tree has no history, so its cases about still earlier releases are skipped without a report.
    delete process.env.QUEEN_TEST_RELEASES_REQUIRED;
    delete process.env.QUEEN_TEST_SKIPPED;
    const { only, except } = MANUAL_TESTS[file];
    const execArgv = [`--import=${import.meta.resolve('../pool/crashes.mjs')}`];
    const stream = run({ files: [path.join(tree, file)], execArgv, testNamePatterns: only, testSkipPatterns: except });
    const events = [];
    await pipeline(stream.map((event) => (events.push(event), event)), spec(), process.stdout, { end: false });
    const problems = problemsOf(events, ADMITTED.filter((entry) => entry.file === file));
    await pipeline(report(problems), process.stdout, { end: false });
    return problems.length === 0;
}

const [file] = process.argv.slice(2);
if (!Object.hasOwn(MANUAL_TESTS, file)) throw new Error(`name one of these files: ${Object.keys(MANUAL_TESTS).join(' ')}`);
const skipped = skipWithout(RELEASES.at(-1), `the released ${file}`);
if (skipped) {
    console.log(`skipped: ${skipped}`);
} else {
    using tree = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'queen-manual-'));
    process.exitCode = await check(file, tree.path) ? 0 : 1;
}
