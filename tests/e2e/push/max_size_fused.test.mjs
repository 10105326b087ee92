// A push to one partition of a queue with maxSize takes the ordinary statement, and the limit stays exact.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { appendedCount } from '../../lib/internals/partitions.mjs';
import { times } from '../../lib/load_probe.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const PATIENT = { QUEEN_ADMIT_WAIT_MS: '50000', QUEEN_ADMIT_HOLD_MS: '50000', QUEEN_REQUEST_TIMEOUT_MS: '120000' };

describe('maxSize in the fusion', () => {
    const near = useQueen({ workers: 1, env: PATIENT });
    const far = useFarHost(near, { workers: 1, env: PATIENT });
    const [crowded, ...lost] = times(5, () => unique());

    /** @param {typeof near} host @param {string} queue @returns {Promise<string>} the item's status, or the code of the refusal */
    async function push(host, queue, partition = 'p') {
        const { status, json } = await host.queen.pushItems([{ queue, partition, payload: 1 }]);
        return status === 201 ? json[0].status : json.code;
    }

    it('fills a queue exactly from two hosts', async () => {
        await Promise.all([crowded, ...lost].map((queue) =>
            near.queen.configure(queue, { maxSize: queue === crowded ? 60 : 2 })));
        const tooMany = [{ queue: 'probe', payload: 1 }, ...times(61, () => ({ queue: crowded, payload: 1 }))];
        for (const host of [near, far])
            await until(async () => (await host.queen.pushItems(tooMany)).status === 413, 'the host knows the limit');
        await Promise.all(times(6, async (n) => {
            let result;
            do result = await push(n % 2 ? near : far, crowded, `p${n % 4}`); while (result === 'queued');
            assert.equal(result, 'queue_full');
        }));
        assert.equal(await appendedCount(near.instance, crowded), 60);
    });

    const cases = ['before', 'after'].flatMap((when) => [{ when, full: false }, { when, full: true }]);
    for (const [n, { when, full }] of cases.entries())
        it(`${full ? 'refuses' : 'stores'} a push once if the connection breaks ${when} its statement`, async () => {
            const queue = lost[n];
            for (let i = 0; i < (full ? 2 : 1); i++) assert.equal(await push(far, queue), 'queued');
            far.relay.cut('push_vouched', when);
            assert.deepEqual([await push(far, queue), far.relay.hits], [full ? 'queue_full' : 'queued', 1]);
            assert.equal(await appendedCount(near.instance, queue), 2);
        });
});
