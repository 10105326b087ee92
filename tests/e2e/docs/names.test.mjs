// The pages that guide a reader through the code name only files, folders and SQL functions that exist.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { checkout } from '../../lib/instance.mjs';
import { readPage } from '../../lib/markdown.mjs';

const FILE = /(?<![*\w])[\w/.-]*\w\.(?:c|h|sql|md|js|mjs|sh)\b/g;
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

for (const page of ['docs/architecture.md', 'app/README.md', ...['push', 'pop', 'ack'].map((folder) => `app/worker/${folder}/README.md`)]) {
    describe(page, () => {
        const named = (pattern) => readPage(page).match(pattern) ?? [];

        it('names only files and folders that exist', () => {
            assert.ok(named(FILE).length > 0);
            assert.deepEqual([...named(FILE), ...named(FOLDER)].filter((name) => !exists(name)), []);
        });

        it('names only SQL functions that exist', () => {
            assert.deepEqual(named(SQL_FUNCTION).filter((name) => !functions.includes(name)), []);
        });
    });
}

it('docs/architecture.md names every folder of app, except those inside the packages', () => {
    const folders = paths.filter((name) => /^app\/.+\/$/.test(name)).map((name) => name.replace(/^app\/(worker\/(?=.))?/, ''));
    const named = readPage('docs/architecture.md').match(FOLDER);
    assert.deepEqual(folders.filter((name) => !named.includes(name) && !/^clients\/\w+\/./.test(name)), []);
});
