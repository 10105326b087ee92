// A host that has peers keeps ordered pushes out of its spool, because a push through a peer would overtake them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { AS_LAST_RESORT, hasPeers, peersFile, useFarHost } from '../../lib/far_host.mjs';
import { hold } from '../../lib/hold.mjs';
import { holding, NamedTimers, PEER_ANSWER, PEER_GRACE } from '../../lib/internals/named_timers.mjs';
import { addKilledPredecessor, SILENCE_HOSTS } from '../../lib/internals/series.mjs';
import { jobQueue } from '../../lib/jobs.mjs';
import { duringOutage } from '../../lib/outage.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const timers = new NamedTimers();
const near = useQueen({ workers: 1, env: timers.env });

describe('a host with a peer', () => {
    /** @type {() => Promise<void>} */
    let letNearAnswer;
    before(async () => { letNearAnswer = await hold(near.instance, SILENCE_HOSTS); });
    after(() => letNearAnswer());
    const far = useFarHost(near, { workers: 1, env: { ...holding(PEER_ANSWER), QUEEN_PUSH_SPOOL_AFTER_MS: '100' } });

    /** The status of the first item, or the code of a refusal. @param {object[]} items @param {object} [options] */
    async function push(items, options) {
        const { status, json } = await far.queen.post('/api/v1/push', { items: items.map((item) => ({ payload: 1, ...item })) }, options);
        return status === 201 ? json[0].status : `${status} ${json.code}`;
    }

    it('refuses an ordered push before the peer has answered', async (t) => {
        t.after(letNearAnswer);
        const queue = unique();
        await until(async () => await push([{ queue }]) === 'queued', 'the host stores a push');
        await duringOutage(far, async () => assert.equal(await push([{ queue }]), '503 spool_off'));
    });

    it('refuses a whole push with an ordered item, but spools jobs and a last resort', async () => {
        const ledger = unique(), jobs = await jobQueue(far.queen, []);
        const deposit = { queue: ledger, transactionId: 'deposit' };
        await until(() => hasPeers(far.instance), 'the host knows of its peer');
        await duringOutage(far, async () => {
            assert.equal(await push([deposit]), '503 spool_off');
            assert.equal(await push([{ queue: jobs, transactionId: 'mixed' }, { queue: jobs, partition: 'ada' }]), '503 spool_off');
            assert.equal(await push([{ queue: jobs, transactionId: 'job' }]), 'buffered');
            await near.queen.pushItems([{ ...deposit, payload: 1 }]);
            await near.queen.push(ledger, ['withdraw']);
            assert.equal(await push([{ queue: ledger, transactionId: 'last' }], AS_LAST_RESORT), 'buffered');
            assert.equal(await push([{ queue: ledger, transactionId: 'behind' }]), '503 spool_off');
        });
        await until(async () => await push([{ queue: ledger, transactionId: 'end' }]) === 'queued', 'the spool is stored');
        await near.queen.take(ledger, ['deposit', 'withdraw', 'last', 'end']);
        await near.queen.take(jobs, ['job'], { batch: 10, partitions: 10, wait: true, timeout: 20000 });
        await near.queen.nothing(jobs);
    });

    it('spools in maintenance', async () => {
        const queue = unique(), maintain = (/** @type {boolean} */ enabled) => far.queen.post('/api/v1/system/maintenance', { enabled });
        await maintain(true);
        assert.equal(await push([{ queue }]), 'buffered');
        await maintain(false);
    });

    it('is alone again some time after the peer has stopped', async (t) => {
        await until(() => hasPeers(near.instance), 'the host knows of its peer');
        await far.instance.down();
        assert.ok(hasPeers(near.instance));
        t.after(timers.skip(PEER_GRACE));
        await until(() => !hasPeers(near.instance), 'the peer no longer counts');
    });

    it('does not take a host for a peer that was killed before its start', async (t) => {
        await addKilledPredecessor(near.instance);
        t.after(timers.skip(PEER_GRACE));
        t.after(timers.skip(PEER_ANSWER));
        for (let i = 0; i < 2; i++) { // the first look may have begun earlier
            fs.writeFileSync(peersFile(near.instance), '');
            await until(() => !hasPeers(near.instance), 'the host finds no peer');
        }
    });
});
