// How a checkout differs from one of its commits. Without that commit, no file counts as unchanged.
import { spawnSync } from 'node:child_process';

/** @type {(checkout: string, commit: string, ...command: string[]) => string[] | undefined} */
function list(checkout, commit, ...command) {
    const { status, stdout } = spawnSync('git', ['-C', checkout, ...command, '--name-only', '-z', commit], { encoding: 'utf8' });
    return status === 0 ? stdout.split('\0').filter(Boolean) : undefined;
}

/**
 * @param {string} checkout
 * @param {string} commit
 * @returns {Set<string>} the files that are the same in the working tree, with its uncommitted changes
 */
export function unchangedSince(checkout, commit) {
    const files = list(checkout, commit, 'ls-tree', '-r') ?? [];
    const changed = new Set(list(checkout, commit, 'diff', '--no-renames') ?? files);
    return new Set(files.filter((file) => !changed.has(file)));
}

/**
 * @param {string} checkout
 * @param {string} commit
 * @param {string[]} files that have changed since then
 * @returns {string[]} those with uncommitted changes, and then the others by their last commit
 */
export function lastChangedFirst(checkout, commit, files) {
    const changes = [...list(checkout, 'HEAD', 'diff') ?? [], ...list(checkout, `${commit}..`, 'log', '--format=', '--no-renames') ?? []];
    return files.toSorted((a, b) => changes.indexOf(a) - changes.indexOf(b));
}
