// A released version of the broker, built from this repository's history and cached under build/.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkout, run } from './instance.mjs';

/* Oldest first. */
export const RELEASES = ['14fe627', 'f596b3d'];

export async function extractRelease(commit, directory) {
    const archive = path.join(directory, 'source.tar');
    await run('git', ['-C', checkout, 'archive', '-o', archive, commit]).catch((cause) => {
        throw new Error(`this test needs a git clone with commit ${commit}; in a shallow one, run git fetch --unshallow`, { cause });
    });
    await run('tar', ['-xf', archive, '-C', directory]);
}

/* Resolves to the directory of the built source tree. */
export async function buildRelease(commit) {
    const tree = path.join(checkout, 'build', `release-${commit}`);
    if (fs.existsSync(tree)) return tree;
    fs.mkdirSync(path.dirname(tree), { recursive: true });
    const partial = fs.mkdtempSync(`${tree}.`);
    try {
        await extractRelease(commit, partial);
        // No dependency files: the checkout's Makefile includes every one below build/.
        await run('make', ['-C', partial, `-j${os.cpus().length}`, 'all', 'BUILD=build', 'ALL_CFLAGS=-std=c17 -pthread'],
            { env: { ...process.env, MAKEFLAGS: '' } });
        fs.renameSync(partial, tree);
    } finally {
        fs.rmSync(partial, { recursive: true, force: true });
    }
    return tree;
}
