// An upgrade of queues whose stored options had no effect.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Instance } from '../../lib/instance.mjs';
import { assertError, Queen } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';
import { importRelease, skipUnlessBuilt } from '../../lib/release.mjs';
import { SETTINGS } from './upgrade_data/client.mjs';

const RELEASE = '4f6fa2b3'; // 1.2.0, the last with the option enforce
const SET = { retryDelay: 3_600_000, maxSize: 2, priority: 9 };
const OFF = { retryDelay: 0, maxSize: 0, priority: 0 };
const INERT = { ttl: 1, retentionSeconds: 1, retentionEnabled: false };
const DEFINITION = { queues: { defined: { options: { maxSize: 7, enforce: [], retentionSinkHold: 'lake' } } } };

/** The options of each queue before and after the upgrade. @param {boolean} hostLimits @returns {Record<string, [object, object]>} */
const queuesOf = (hostLimits) => ({
    unlisted: [SET, { ...SET, maxSize: hostLimits ? 2 : 0 }],
    none: [{ ...SET, enforce: [] }, OFF],
    all: [{ ...SET, enforce: ['retryDelay', 'maxSize', 'priority'] }, SET],
    limit: [{ ...SET, enforce: ['maxSize'] }, { ...OFF, maxSize: 2 }],
    later: [{ ...SET, retryMode: 'later', enforce: ['priority'] }, { ...SET, maxSize: 0 }],
    jobs: [{ ...SET, profile: 'jobs' }, SET],
    inert: [{ ...INERT, retentionSinkHold: 'lake' }, { ...INERT, retentionSinkHold: '', maxWaitTimeSeconds: 0, retryDelay: 1000 }],
    serial: [{ profile: 'jobs', spread: 0 }, { leaseScope: 'partition' }],
    'serial-of-0.4.0': [{ profile: 'jobs', spread: 0 }, { leaseScope: 'partition' }],
});

for (const QUEEN_DEFAULT_ENFORCE of ['', 'priority, maxSize']) {
    const hostLimits = QUEEN_DEFAULT_ENFORCE !== '', queues = queuesOf(hostLimits);

    it(`stored options after an upgrade with QUEEN_DEFAULT_ENFORCE="${QUEEN_DEFAULT_ENFORCE}"`, { skip: skipUnlessBuilt(RELEASE, 'the upgrade test'), timeout: 600000 }, async (t) => {
        const release = await importRelease(RELEASE);
        const queen = new Queen(await release.startInstance({ workers: 1, env: { ...SETTINGS, QUEEN_DEFAULT_ENFORCE } }));
        t.after(async () => {
            queen.close();
            await queen.instance.stop();
        });
        await Promise.all(Object.entries(queues).map(([queue, [options]]) => queen.configure(queue, options)));
        await queen.instance.psql("update queen.queues set lease_scope = null where name = 'serial-of-0.4.0'");
        assert.equal((await queen.post('/api/v1/definitions', DEFINITION)).status, 200);

        const named = new RegExp(`warning: .*maxSize that was not in effect.*: "defined" \\(7\\), "later" \\(2\\), "none" \\(2\\)${hostLimits ? '' : ', "unlisted" \\(2\\)'}$`, 'm');
        const check = await queenctl(`host=${queen.instance.runDir}/postgres user=queen dbname=queen`, ['migrate', '--check'], { QUEEN_DEFAULT_ENFORCE });
        assert.equal(check.code, 0, check.output);
        assert.match(check.output, named);

        queen.instance = new Instance({ ...queen.instance, env: { ...queen.instance.env, QUEEN_BUILD_DIR: process.env.QUEEN_BUILD_DIR } });
        await queen.instance.down();
        await queen.instance.up();
        assert.match(queen.instance.log('migrate'), named);
        for (const [queue, [, expected]] of Object.entries(queues)) {
            const { options } = await queen.configure(queue);
            assert.deepEqual(options, { ...options, ...expected }, queue);
        }
        assert.equal((await queen.configure('serial-of-0.4.0', { spread: 0 })).options.leaseScope, 'partition');

        await queen.push('all', ['a', 'b']);
        assertError(await queen.pushItems([{ queue: 'all', payload: 1 }]), 429);
        const applied = await queen.post('/api/v1/apply', (await queen.get('/api/v1/export')).text);
        assert.equal(applied.status, 200, applied.text);

        const redefined = await queen.post('/api/v1/definitions', { queues: { defined: { options: { maxSize: 7 } } } });
        assert.doesNotMatch(redefined.text, /operator/);
        assert.equal((await queen.configure('defined')).options.maxSize, 7);
    });
}
