// The manual and the READMEs name only files and SQL functions that exist, and the guides to the code leave nothing out.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { checkout } from '../../lib/instance.mjs';
import { blocksOf, proseOf, readPage } from '../../lib/markdown.mjs';

/* Source files, and any file in a folder of the checkout. Run-time files have other endings, and installed ones absolute paths. */
const FILE = /(?<![*\w/.-])(?:(?!\/)[\w/.-]*\w\.(?:c|h|def|sql|md|js|mjs|sh)|(?:app|deploy|docs|nginx|sql|tests)\/[\w/.-]*\w\.\w+)\b/g;
const FOLDER = /(?<=[`\s])[\w/]+\/(?=[`\s,])/g;
const SQL_FUNCTION = /\b\w+_v\d+\b(?!\.sql)/g;

/* Files and folders; a folder ends in a slash. */
function pathsBelow(folder) {
    return fs.readdirSync(path.join(checkout, folder), { withFileTypes: true }).flatMap((entry) => {
        const name = `${folder}/${entry.name}`;
        if (['node_modules', '__pycache__', 'dist'].includes(entry.name)) return [];
        return entry.isDirectory() ? [`${name}/`, ...pathsBelow(name)] : [name];
    });
}

const paths = ['app', 'deploy', 'docs', 'nginx', 'sql', 'tests'].flatMap((folder) => [`${folder}/`, ...pathsBelow(folder)]);
const functions = paths.filter((name) => /^sql\/functions\/.*\.sql$/.test(name))
    .flatMap((name) => readPage(name).match(/(?<=^create or replace function queen\.)\w+/gm) ?? []);

/* A page may leave out the leading folders of a path. */
function exists(name) {
    return paths.some((known) => `/${known}`.endsWith(`/${name.replace(/^(\.\.\/)+/, '')}`));
}

/* What a page quotes in backticks or draws in a diagram. */
function quotedIn(page, pattern) {
    const diagrams = blocksOf(page).filter(({ language }) => ['', 'text'].includes(language)).map(({ text }) => text);
    return [...proseOf(page).match(/`[^`\n]+`/g) ?? [], ...diagrams].join('\n').match(pattern) ?? [];
}

/* On a page for users, a script or an SQL file without a folder is one that the reader creates. */
function isReadersOwn({ page, name }) {
    return /^(README|docs\/(?!architecture))/.test(page) && /^[^/]*\.(js|mjs|sh|sql)$/.test(name);
}

describe('the manual and the READMEs', () => {
    const pages = ['README.md', ...paths.filter((name) => name.endsWith('.md'))];

    function assertKnown(pattern, isKnown) {
        const quoted = pages.flatMap((page) => quotedIn(page, pattern).map((name) => ({ page, name })));
        assert.ok(quoted.length > 0);
        assert.deepEqual(quoted.filter((quote) => !isKnown(quote.name) && !isReadersOwn(quote)), []);
    }

    it('name only files that exist', () => assertKnown(FILE, exists));

    it('name only SQL functions that exist', () => assertKnown(SQL_FUNCTION, (name) => functions.includes(name)));
});

for (const page of ['docs/architecture.md', 'app/README.md', ...['items', 'append', 'pop', 'ack'].map((folder) => `app/worker/${folder}/README.md`)]) {
    it(`${page} names only folders that exist`, () => {
        assert.deepEqual((readPage(page).match(FOLDER) ?? []).filter((name) => !exists(name)), []);
    });
}

it("app/keeper/README.md lists each file that sets a timer, and each function of the keeper's upkeep", () => {
    const timed = paths.filter((name) => /^app\/keeper\/.*\.c$/.test(name) && /pg_periodic_start|loop_timer_set/.test(readPage(name)));
    const upkeep = readPage('app/keeper/upkeep.c').match(/(?<=queen\.)\w+(?=\(\$1)/g);
    const list = /^## Tasks[^]*?^## /m.exec(readPage('app/keeper/README.md'))[0];
    assert.ok(timed.length > 0);
    assert.deepEqual([...timed.map((name) => path.basename(name)), ...upkeep].filter((name) => !list.includes(`\`${name}\``)), []);
});

it('docs/architecture.md names every folder of app, except those inside the packages', () => {
    const folders = paths.filter((name) => /^app\/.+\/$/.test(name)).map((name) => name.replace(/^app\/(worker\/(?=.))?/, ''));
    const named = readPage('docs/architecture.md').match(FOLDER);
    assert.deepEqual(folders.filter((name) => !named.includes(name) && !/^clients\/\w+\/./.test(name)), []);
});
