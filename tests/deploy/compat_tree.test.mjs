// Released tests run with their patches, against the current broker and packages.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { applyPatches, readPatches } from '../compat/patches.mjs';
import { prepareTree } from '../compat/tree.mjs';
import { checkout } from '../lib/instance.mjs';
import { RELEASES, skipWithout } from '../lib/release.mjs';

const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-patches-'));
after(() => fs.rmSync(directory, { recursive: true }));
const newFolder = () => fs.mkdtempSync(path.join(directory, 'folder-'));

describe('a patch', () => {
    const DIFF = '--- a/model.mjs\n+++ b/model.mjs\n@@ -1 +1 @@\n-wrong\n+right\n';
    execFileSync('git', ['init', '-q', directory]); // TMPDIR may be inside a checkout

    function patched(head, release, text) {
        const [patches, tree] = [newFolder(), newFolder()];
        fs.writeFileSync(`${patches}/one.patch`, head + DIFF);
        fs.writeFileSync(`${tree}/model.mjs`, text);
        applyPatches(readPatches(patches), release, tree);
        return fs.readFileSync(`${tree}/model.mjs`, 'utf8');
    }

    it('changes only the releases that it names', () => {
        assert.deepEqual(['a', 'b', 'c'].map((release) => patched('Releases: a b\nCorrects: It was wrong.\n', release, 'wrong\n')), ['right\n', 'right\n', 'wrong\n']);
    });

    it('must apply', () => assert.throws(() => patched('Releases: a\nCorrects: It was wrong.\n', 'a', 'other\n'), /does not apply/));

    it('must say what it corrects', () => assert.throws(() => patched('Releases: a\n', 'a', 'wrong\n'), /must begin with/));
});

it("the latest release's tests of the packages get the current programs and packages", { skip: skipWithout(RELEASES.at(-1), 'the tree of a release') }, async () => {
    const tree = newFolder();
    await prepareTree(RELEASES.at(-1), tree, true);
    for (const file of ['build/bin/queen-worker', 'app/clients/node/index.mjs', 'app/clients/python/pyproject.toml']) {
        assert.equal(fs.realpathSync(path.join(tree, file)), fs.realpathSync(path.join(checkout, file)));
    }
});
