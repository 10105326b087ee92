// The linters as jobs of the pool, for the files that have no current stamp. lint.mk supplies the C flags.
// With SHORT=1, the latest release counts as a stamp for the files that it has, with the same inputs.
// A missing linter is a failure, except phpcs on Debian 13, which has no package of it.
import fs from 'node:fs';
import path from 'node:path';
import { unchangedSince } from '../lib/history.mjs';
import { RELEASES } from '../lib/release.mjs';
import { configurationsAbove, filesBelow, projectFiles, withHeaders, withSourcedScripts } from './inputs.mjs';
import { Stamp } from './stamps.mjs';

/**
 * @typedef {object} Linter
 * @property {string} program
 * @property {string} [name] if the program serves as several linters
 * @property {Record<string, string>} [env]
 * @property {(file: string) => boolean} checks
 * @property {(files: string[]) => string[]} options with the files
 * @property {(file: string) => string[]} inputs
 * @property {boolean} [singly] whether each file gets a job of its own
 */

const FOLDERS = ['.ci', 'app', 'deploy', 'docs', 'nginx', 'sql', 'tests'];
const EXEMPT = 'tests/lint/exempt.txt';
const NPM_PACKAGES = 'tests/package-lock.json';
const ESLINT_CONFIG = 'tests/lint/eslint.config.mjs';
const NPM_LINTERS = 'tests/lint/package-lock.json';
const NODE_IMPORTS_CONFIG = 'tests/lint/node_imports.config.mjs';
const PYTHON_PACKAGE = 'app/clients/python';
const PYTHON_CONFIG = `${PYTHON_PACKAGE}/pyproject.toml`;
const PYTHON_LINTERS = 'tests/clients/requirements/lint.txt';
const RUFF_CONFIG = 'tests/lint/scripts.ruff.toml';
const PROGRAM_FOLDERS = ['tests/node_modules/.bin', 'tests/lint/node_modules/.bin', 'build/python-linters'];
const PHPCS_CONFIG = 'tests/lint/phpcs.xml';
const SQL_WIDTH = 100;
const AWK_LONG_LINES = `length($0) > ${SQL_WIDTH} { print FILENAME ":" FNR ": longer than ${SQL_WIDTH} columns"; found = 1 } END { exit found }`;
const C_FLAGS = process.env.QUEEN_TEST_LINT_CPPFLAGS?.match(/\S+/g) ?? [];
/** The steps for each function. With the default of 225,000, the few functions that exhaust it take two thirds of the time. */
const ANALYZER_LIMIT = ['-Xclang', '-analyzer-config', '-Xclang', 'max-nodes=25000'];
const INCLUDE_FOLDERS = C_FLAGS.filter((flag) => flag.startsWith('-I')).map((flag) => flag.slice(2));

/** @type {(pattern: RegExp) => (file: string) => boolean} */
const named = (pattern) => (file) => pattern.test(file);
const isHeader = named(/\.(h|def)$/);
/** @type {(file: string) => boolean} */
const isInPythonPackage = (file) => file.startsWith(`${PYTHON_PACKAGE}/`) && file.endsWith('.py');
/** @type {(file: string) => boolean} */
const isShellScript = (file) => /\.(ba)?sh$/.test(file) || /^#!.*\b(ba)?sh\b/.test(fs.readFileSync(file, 'latin1'));

/**
 * @param {Set<string>} exempt
 * @param {Set<string>} released the files that count as checked
 * @returns {Linter[]}
 */
function linters(exempt, released) {
    /** @type {(file: string) => string} */
    const headerFilter = (file) => withHeaders(file, INCLUDE_FOLDERS)
        .filter((name) => name.endsWith('.h') && !exempt.has(name) && FOLDERS.includes(name.split('/')[0])).join('|') || '^';
    /** @type {(file: string) => string[]} */
    const tidyInputs = (file) => [...withHeaders(file, INCLUDE_FOLDERS), ...configurationsAbove(file, '.clang-tidy')];
    /** The static analyzer takes most of the time, and has passed what is released. @type {(file: string) => string[]} */
    const tidyChecks = (file) => (tidyInputs(file).every((input) => isHeader(input) || released.has(input)) ? ['--checks=-clang-analyzer-*'] : []);
    return [{
        program: 'clang-format-22',
        checks: named(/\.[ch]$/),
        options: (files) => ['--dry-run', '-Werror', ...files],
        inputs: (file) => [file, ...configurationsAbove(file, '.clang-format')],
    }, {
        program: 'shellcheck',
        checks: isShellScript,
        options: (files) => ['-x', '--format=gcc', ...files],
        inputs: (file) => [...withSourcedScripts(file), ...configurationsAbove(file, '.shellcheckrc')],
    }, {
        program: 'eslint',
        checks: named(/\.m?js$/),
        options: (files) => ['--config', ESLINT_CONFIG, '--max-warnings', '0', ...files],
        inputs: (file) => [file, ESLINT_CONFIG, NPM_LINTERS],
    }, {
        program: 'prettier',
        checks: named(/^app\/clients\/node\/.*\.mjs$/),
        options: (files) => ['--check', ...files],
        inputs: (file) => [file, ...configurationsAbove(file, '.prettierrc.json'), NPM_LINTERS],
    }, {
        program: 'depcruise',
        checks: named(/^app\/clients\/node\/.*\.mjs$/),
        options: (files) => ['--config', NODE_IMPORTS_CONFIG, ...files],
        inputs: (file) => [file, NODE_IMPORTS_CONFIG, NPM_LINTERS],
    }, {
        program: 'tsc',
        checks: named(/\/tsconfig\.json$/),
        options: ([file]) => ['--noEmit', '-p', file],
        inputs: (file) => [...projectFiles(file), NPM_PACKAGES],
        singly: true,
    }, {
        program: 'ruff',
        name: 'ruff format',
        checks: isInPythonPackage,
        options: (files) => ['format', '--no-cache', '--diff', ...files],
        inputs: (file) => [file, PYTHON_CONFIG, PYTHON_LINTERS],
    }, {
        program: 'ruff',
        name: 'ruff check',
        checks: isInPythonPackage,
        options: (files) => ['check', '--no-cache', '--output-format=concise', ...files],
        inputs: (file) => [file, PYTHON_CONFIG, PYTHON_LINTERS],
    }, {
        program: 'lint-imports',
        checks: isInPythonPackage,
        options: () => ['--no-cache', '--config', PYTHON_CONFIG],
        env: { PYTHONPATH: path.resolve(PYTHON_PACKAGE) },
        inputs: (file) => [file, PYTHON_CONFIG, PYTHON_LINTERS],
    }, {
        program: 'ruff',
        name: 'ruff check of scripts',
        checks: (file) => file.endsWith('.py') && !isInPythonPackage(file),
        options: (files) => ['check', '--no-cache', '--output-format=concise', '--config', RUFF_CONFIG, ...files],
        inputs: (file) => [file, RUFF_CONFIG, PYTHON_LINTERS],
    }, {
        program: 'php',
        checks: named(/\.php$/),
        options: ([file]) => ['-n', '-l', file],
        inputs: (file) => [file],
        singly: true,
    }, {
        program: 'phpcs',
        checks: named(/\.php$/),
        options: (files) => ['-q', '-s', '--report=emacs', `--standard=${PHPCS_CONFIG}`, ...files],
        inputs: (file) => [file, PHPCS_CONFIG, ...filesBelow('tests/lint/Queen')],
    }, {
        program: 'awk',
        name: 'SQL width',
        checks: named(/(^|\/)sql\/functions\/.*\.sql$/),
        options: (files) => [AWK_LONG_LINES, ...files],
        inputs: (file) => [file],
    }, {
        program: 'clang-tidy-22',
        checks: named(/\.c$/),
        options: ([file]) => ['--quiet', ...tidyChecks(file), `--header-filter=(${headerFilter(file)})$`, file, '--', '-std=c23', ...ANALYZER_LIMIT, ...C_FLAGS],
        inputs: tidyInputs,
        singly: true,
    }];
}

/** @type {(program: string) => string | undefined} */
const findProgram = (program) => [...PROGRAM_FOLDERS, ...String(process.env.PATH).split(':')].map((folder) => path.join(folder, program)).find(fs.existsSync);

/**
 * @param {string} name
 * @param {string} reason
 * @returns {import('../pool/pool.mjs').Job}
 */
const failing = (name, reason) => ({ name, suite: 'lint', background: true, command: ['sh', '-c', 'echo "$0"; exit 1', reason] });

/**
 * @param {string} program
 * @returns {import('../pool/pool.mjs').Job[]}
 */
function withoutProgram(program) {
    const isDebian13 = fs.existsSync('/etc/debian_version') && /^13\b/.test(fs.readFileSync('/etc/debian_version', 'utf8'));
    if (program !== 'phpcs' || !isDebian13) return [failing(program, `${program} is not installed; make deps installs it`)];
    fs.appendFileSync(String(process.env.QUEEN_TEST_SKIPPED), 'skipped: the style check of the PHP files needs phpcs, which Debian 13 lacks\n');
    return [];
}

/**
 * A job that fails stamps none of its files.
 * @param {Linter} linter
 * @param {string[]} files
 * @param {Set<string>} released
 * @returns {import('../pool/pool.mjs').Job[]}
 */
function jobsOf({ program, name = program, env, checks, options, inputs, singly }, files, released) {
    const changed = files.filter((file) => checks(file) && !inputs(file).every((input) => released.has(input)));
    if (changed.length === 0) return [];
    const executable = findProgram(program);
    if (!executable) return withoutProgram(program);
    const { size, mtimeMs } = fs.statSync(executable);
    const due = changed.map((file) => ({ file, stamp: new Stamp(`${name} ${file}`, [size, mtimeMs, options([file])], inputs(file)) }))
        .filter(({ stamp }) => !stamp.isCurrent());
    return (singly ? due.map((each) => [each]) : [due]).filter((batch) => batch.length > 0).map((batch) => ({
        name: singly ? `${name} ${batch[0].file}` : name,
        env,
        suite: 'lint',
        background: true,
        command: [executable, ...options(batch.map(({ file }) => file))],
        passed: () => batch.forEach(({ stamp }) => stamp.write()),
    }));
}

/**
 * @param {string[]} [files] by default, all that are not exempt
 * @returns {import('../pool/pool.mjs').Job[]}
 */
export function lintJobs(files) {
    const exempt = new Set(fs.readFileSync(EXEMPT, 'utf8').split('\n').filter((line) => /^[^#]/.test(line)));
    const gone = files ? [] : [...exempt].filter((file) => !fs.existsSync(file));
    const chosen = files ?? FOLDERS.flatMap(filesBelow).filter((file) => !exempt.has(file));
    // An exempt header gets no findings, so its change alone is no reason to check the many files that include it.
    const exemptHeaders = [...exempt].filter(isHeader);
    const released = new Set(process.env.QUEEN_TEST_SHORT ? [...unchangedSince('.', String(RELEASES.at(-1))), ...exemptHeaders] : []);
    return [
        ...(gone.length > 0 ? [failing(EXEMPT, `it lists files that do not exist: ${gone.join(' ')}`)] : []),
        ...linters(exempt, released).flatMap((linter) => jobsOf(linter, chosen, released)),
    ];
}
