// A small file system of a test's own, and an instance with default settings on it.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { freePort, Instance } from './instance.mjs';

export const MIB = 1 << 20;

export class SmallDisk {
    constructor(mib) {
        this.dir = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), 'queen-disk-')));
        this.filler = path.join(this.dir, 'filler');
        try {
            execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${mib}m,mode=0755`, 'queen-test', this.dir], { stdio: 'pipe' });
        } catch (error) {
            fs.rmdirSync(this.dir);
            throw error;
        }
    }

    free() {
        const { bavail, bsize } = fs.statfsSync(this.dir);
        return bavail * bsize;
    }

    resize(mib) {
        execFileSync('mount', ['-o', `remount,size=${mib}m`, this.dir]);
    }

    /* Acts as another program that takes all but so many bytes. A later try takes no more than the one
     * before it, because the keeper may have released its ballast while that one ran. */
    leave(bytes, tries = 20, most = Infinity) {
        fs.appendFileSync(this.filler, '');
        const size = Math.min(fs.statSync(this.filler).size + this.free() - bytes, most);
        if (size <= 0) throw new Error(`the instance itself leaves less than ${bytes} bytes`);
        fs.truncateSync(this.filler, Math.min(size, fs.statSync(this.filler).size));
        try {
            execFileSync('fallocate', ['-l', String(size), this.filler], { stdio: 'pipe' });
        } catch (error) {
            if (tries === 0) throw error;
            this.leave(bytes, tries - 1, size); // the instance took some meanwhile
        }
    }

    release() {
        fs.rmSync(this.filler, { force: true });
    }

    /* Not started yet. */
    async instance(env = {}) {
        const runDir = path.join(this.dir, 'run');
        const port = await freePort();
        const inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('QUEEN_') || name === 'QUEEN_BUILD_DIR'));
        const own = { QUEEN_RUN_DIR: runDir, QUEEN_PORT: String(port), QUEEN_BIND: '127.0.0.1', QUEEN_WORKERS: '2' };
        return new Instance({ url: `http://127.0.0.1:${port}`, runDir, env: { ...inherited, ...own, ...env }, owned: true });
    }

    remove() {
        execFileSync('umount', ['--lazy', this.dir]);
        fs.rmdirSync(this.dir);
    }
}

/* For a test's `skip`: why no file system can be mounted, resized and filled, or false. The reason is also appended to the file QUEEN_TEST_SKIPPED. */
export function skipWithoutMount(what) {
    let disk;
    try {
        disk = new SmallDisk(1);
        disk.resize(2);
        if (disk.free() !== 2 * MIB) throw new Error('its size is ignored');
        disk.leave(MIB, 0);
        if (disk.free() !== MIB) throw new Error('fallocate takes no space');
        return false;
    } catch (error) {
        const reason = `${what} needs to mount a tmpfs: ${String(error.stderr ?? error.message).split('\n')[0]}`;
        if (process.env.QUEEN_TEST_SKIPPED) fs.appendFileSync(process.env.QUEEN_TEST_SKIPPED, `skipped: ${reason}\n`);
        return reason;
    } finally {
        disk?.remove();
    }
}
