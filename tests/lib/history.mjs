// How a checkout differs from one of its commits. Without that commit, no file counts as unchanged.
import { spawnSync } from 'node:child_process';

/** @type {(checkout: string, commits: string[], ...command: string[]) => string[] | undefined} */
function list(checkout, commits, ...command) {
    const { status, stdout } = spawnSync('git', ['-C', checkout, ...command, '--name-only', '-z', ...commits], { encoding: 'utf8' });
    return status === 0 ? stdout.split('\0').filter(Boolean) : undefined;
}

/** @type {(checkout: string, commit: string) => string[]} */
export const filesAt = (checkout, commit) => list(checkout, [commit], 'ls-tree', '-r') ?? [];

/**
 * @param {string} checkout
 * @param {string} commit
 * @param {string} [until] a later commit; by default the working tree, with its uncommitted changes
 * @returns {Set<string>}
 */
export function unchangedSince(checkout, commit, until) {
    const files = filesAt(checkout, commit);
    const changed = new Set(list(checkout, until ? [commit, until] : [commit], 'diff', '--no-renames') ?? files);
    return new Set(files.filter((file) => !changed.has(file)));
}
