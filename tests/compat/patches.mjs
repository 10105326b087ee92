// Corrections of released models, and of other released tests for which an exception would be too wide.
// A file in patches/ begins with two lines, and a unified diff against the release's tree follows:
//
//   Releases: the commits to which it applies
//   Corrects: the wrong result that their tests expect
//
// Patches apply in the order of their names. One that does not apply fails the run.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

/** @typedef {{file: string, releases: string[]}} Patch */

const FOLDER = fileURLToPath(new URL('patches', import.meta.url));

/**
 * @param {string} [folder]
 * @returns {Patch[]}
 */
export function readPatches(folder = FOLDER) {
    return fs.readdirSync(folder).sort().map((name) => {
        const file = path.join(folder, name);
        const head = /^Releases: (.+)\nCorrects: .+\n/.exec(fs.readFileSync(file, 'utf8'));
        if (!head) throw new Error(`${file} must begin with the lines "Releases: …" and "Corrects: …"`);
        return { file, releases: head[1].split(' ') };
    });
}

/**
 * @param {Patch[]} patches
 * @param {string} release
 * @param {string} tree its source
 */
export function applyPatches(patches, release, tree) {
    // Below a repository, git would take the paths for that repository's, and skip them.
    const env = { ...process.env, GIT_CEILING_DIRECTORIES: path.dirname(tree) };
    for (const { file, releases } of patches) {
        if (releases.includes(release)) execFileSync('git', ['apply', file], { cwd: tree, env, stdio: 'pipe' });
    }
}
