// A port that a test has chosen stays free until its server binds it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { describe, it } from 'node:test';
import { freePort } from '../lib/instance.mjs';
import { extractRelease, instanceModule, RELEASES, skipWithout } from '../lib/release.mjs';

const [low, high] = fs.readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'utf8').split(/\s+/).map(Number);

async function check(choose) {
    const ports = await Promise.all(Array.from({ length: 50 }, choose));
    assert.equal(new Set(ports).size, 50);
    assert.deepEqual(ports.filter((port) => port >= low && port <= high), []);
    const server = net.createServer().listen(ports[0], '127.0.0.1');
    await once(server, 'listening');
    server.close();
}

describe('a chosen port cannot go to a server that listens on port 0', { skip: low < 16384 && 'nearly all ports are ephemeral here' }, () => {
    it('in the current tests', () => check(freePort));

    for (const release of RELEASES) {
        it(`in the tests of ${release}`, { skip: skipWithout(release, 'the test of ports') }, async (t) => {
            const tree = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-ports-'));
            t.after(() => fs.rmSync(tree, { recursive: true }));
            await extractRelease(release, tree);
            fs.symlinkSync(new URL('../node_modules', import.meta.url), path.join(tree, 'tests/node_modules'));
            await check((await import(instanceModule(tree))).freePort);
        });
    }
});
