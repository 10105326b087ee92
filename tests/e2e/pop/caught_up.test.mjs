// Polls that the ready board serves instead of a search still get every message, with no fallback poll to lean on.
import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { describe, it } from 'node:test';
import { knowsOfPolls, useFarHost } from '../../lib/far_host.mjs';
import { ackOf, jobIds, jobQueue } from '../../lib/jobs.mjs';
import { Batch, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { random } from '../../lib/random.mjs';
import { sized } from '../../lib/soak.mjs';

const env = { QUEEN_FALLBACK_POLL_MS: '60000' };
const POLL = { consumerGroup: 'g', autopilot: true, wait: true, timeout: 50000 };

describe('consumers that have caught up', () => {
    const near = useQueen({ workers: 3, env });
    const far = useFarHost(near, { workers: 1, env });

    it('get what a timer stores behind a lease, when that ends', async () => {
        const queue = unique(), { queen, instance } = near;
        const lease = async (id) => {
            const poll = queen.pop(queue, POLL);
            await quiet(instance);
            await queen.push(queue, [id]);
            return new Batch(queen, (await poll).json);
        };
        for (const id of jobIds(3)) await (await lease(id)).complete();
        const held = await lease('held');
        await queen.pushItems([{ queue, payload: 1, delaySeconds: 1 }]);
        await until(async () => (await queen.get(`/api/v1/messages?queue=${queue}`)).json.messages.length === 5, 'the timer fires');
        await queen.nothing(queue, { ...POLL, timeout: 300 });
        await held.complete();
        let answer;
        queen.pop(queue, POLL).then((served) => { answer = served; }, () => {});
        assert.equal((await until(() => answer, 'its message is delivered')).status, 200);
    });

    for (const [kind, batch] of [['ordered', 100], ['jobs', 1]]) {
        const make = async () => (kind === 'jobs' ? jobQueue(near.queen, [], { retryLimit: 100 }) : unique());

        it(`are told the sizes, and whether the queue is drained: ${kind}`, async () => {
            const queue = await make();
            const pushed = async (ids, parameters) => {
                const poll = near.queen.pop(queue, { ...POLL, ...parameters });
                await quiet(near.instance);
                await near.queen.push(queue, ids);
                const { json, headers } = await poll;
                await new Batch(near.queen, json).complete();
                return [json.autopilot, headers['queen-drained']];
            };
            await pushed(['first']);
            await until(async () => {
                const [autopilot, drained] = await pushed([unique()]);
                assert.deepEqual(autopilot, { partitions: 1, batch, waitMs: 100 });
                return drained === 'true';
            }, 'the last message says so');
            assert.equal((await pushed(['a', 'b'], { batch: 1 }))[1], undefined);
        });

        it(`get every message of random pushes, acks and nacks on two hosts: ${kind}`, async (t) => {
            const queue = await make(), hosts = [near.queen, far.queen], { pick, chance } = random(1);
            const leaving = new AbortController(), done = new Set();
            setMaxListeners(0, leaving.signal);
            t.after(() => leaving.abort());
            const poll = (host, name, parameters) => host.pop(name, { ...POLL, ...parameters }, { signal: leaving.signal });
            const idle = (host) => poll(host, unique()).then(() => idle(host), () => {}); // so that both hosts keep sending hints
            hosts.forEach(idle);
            for (const host of hosts) await knowsOfPolls(host);
            const consume = async (parameters) => {
                for (;;) {
                    const answer = await poll(pick(hosts), queue, parameters);
                    const messages = answer.status === 200 ? answer.json.messages : [], status = chance(0.1) ? 'retry' : 'completed';
                    await pick(hosts).ackBatch(messages.map((message) => ackOf(message, status)), 'g');
                    if (status === 'completed') messages.forEach(({ transactionId }) => done.add(transactionId));
                }
            };
            for (const parameters of [{}, { batch: 1 }, { batch: 5, partitions: 5 }])
                consume(parameters).catch((error) => leaving.signal.aborted || assert.fail(error));
            for (let round = 0; round < sized(60, 200); round++) {
                const ids = jobIds(pick([1, 1, 2, 5]), `${round}.`);
                await Promise.all(ids.map((id) => pick(hosts).push(queue, [id], pick(['Default', 'Default', 'a', 'b']))));
                await until(() => ids.every((id) => done.has(id)), `round ${round} is consumed`);
            }
        });
    }
});
