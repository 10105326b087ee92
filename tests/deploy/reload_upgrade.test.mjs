// Which upgrades a reload can make: builds with different counters share one shared memory.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { checkout, run, startInstance } from '../lib/instance.mjs';
import { RELEASES, skipWithout } from '../lib/release.mjs';
import { assertRoundTrip, installAgain, scratchDirectory } from './lib/setup.mjs';

const COUNTERS = fs.readFileSync(`${checkout}/app/shm/counters.def`, 'utf8');
const script = ({ env }, command) => run(`${checkout}/deploy/queen.sh`, [command], { env: { ...env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } });
const pushed = async (instance) => JSON.parse(await instance.queenctl('status', '--json')).counters.push_messages;

/* Resolves to a function that runs lib/new_counter.c in an instance. */
async function buildWithCounters(t, count) {
    const dir = scratchDirectory();
    t.after(() => fs.rmSync(dir, { recursive: true }));
    fs.mkdirSync(`${dir}/shm`);
    fs.writeFileSync(`${dir}/shm/counters.def`, COUNTERS + Array.from({ length: count }, (_, n) => `COUNTER(new_${n}, "", "")\n`).join(''));
    await run('cc', ['-D_GNU_SOURCE', '-pthread', `-I${dir}`, '-Iapp', '-o', `${dir}/program`, 'tests/deploy/lib/new_counter.c',
        'app/shm/shm.c', 'app/shm/slots.c', 'build/libqueen.a', '-lxxhash', '-lpq', '-ljson-c', '-luuid', '-lcrypto', '-lsystemd'], { cwd: checkout });
    return async (instance) => Number(await instance.queenctl('exec', `${dir}/program`));
}

it("the latest release's counters come first, in the same order", { skip: skipWithout(RELEASES.at(-1), 'the order of the counters') }, async () => {
    const fields = (text) => text.match(/^(COUNTER|GAUGE)\(\w+/gm);
    const released = fields(await run('git', ['-C', checkout, 'show', `${RELEASES.at(-1)}:app/shm/counters.def`]));
    assert.deepEqual(fields(COUNTERS).slice(0, released.length), released);
});

it('this build', async (t) => {
    const instance = await startInstance({ workers: 1 });
    t.after(() => instance.stop());

    await t.test('keeps the counts of a build with 30 more counters', async () => {
        const count = await buildWithCounters(t, 30);
        await assertRoundTrip(instance.url, 'q');
        assert.equal(await count(instance), 1);
        await instance.queenctl('scale', '2'); // a new worker frees the slots of the dead
        assert.deepEqual([await count(instance), await pushed(instance)], [2, 1]);
    });

    await t.test('advises a restart if the shared memory has too little room for its counters', async () => {
        installAgain(`${instance.runDir}/bin`, 'newer', ['keeper']);
        await assert.rejects(script(instance, 'status'), /NOT finished.*Run make reload/);
        const [segment] = fs.readFileSync(`/proc/${instance.pids().keeper[0]}/maps`, 'utf8').match(/\/dev\/shm\/queen\.\S+/);
        const fd = fs.openSync(segment, 'r+'), counterRoomAt = 12;
        fs.writeSync(fd, Uint32Array.of(82), 0, 4, counterRoomAt);
        fs.closeSync(fd);
        await assert.rejects(script(instance, 'status'), /NOT finished.*Run make down and make up/);
    });
});
