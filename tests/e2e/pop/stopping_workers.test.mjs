// The heartbeat of a stopping worker ends the polls that name it.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { knowsOfPolls, useFarHost } from '../../lib/far_host.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const PATIENCE_MS = 600_000;
const settings = { workers: 2, env: { QUEEN_POP_MAX_TIMEOUT_MS: `${PATIENCE_MS}` } };

describe("a stopping worker's heartbeat", () => {
    const near = useQueen(settings);
    // Its keeper looks rarely, so only a wake-up ends a poll there.
    const far = useFarHost(near, { ...settings, env: { ...settings.env, QUEEN_FALLBACK_POLL_MS: '60000' } });

    /* Its `answer` appears when the poll ends. */
    function startPoll({ queen }, queue, workerId) {
        const query = `wait=true&timeout=${PATIENCE_MS}&workerId=${workerId}`;
        const poll = {};
        poll.ended = queen.post(`/api/v1/pop/queues?${query}`, { queues: [{ queue }] });
        poll.ended.then((answer) => Object.assign(poll, { answer }));
        return poll;
    }

    const parked = ({ queen }, count) =>
        until(async () => (await queen.servedCounters()).pop_parked === count, `${count} polls are parked`);

    async function beat(id, state) {
        const body = { kind: 'test', host: 'h', state, queues: [{ queue: 'q' }] };
        const { json } = await near.queen.post(`/api/v1/workers/${id}`, body);
        assert.equal(json.endsPolls, true);
    }

    for (const state of ['stopping', 'stopped']) {
        it(`with the state ${state} ends its polls, and no others`, async () => {
            const [queue, id, otherId] = [unique(), unique(), unique()];
            const own = [startPoll(near, queue, id), startPoll(near, unique(), id)];
            const other = startPoll(near, queue, otherId);
            await parked(near, 3);

            await beat(otherId, 'working');
            await beat(id, state);
            await until(() => own.every(({ answer }) => answer), 'its polls end');
            for (const { answer } of own) {
                assert.deepEqual([answer.status, answer.headers['queen-warning']], [204, undefined]);
            }
            await near.queen.push(otherId, ['a']); // A queue may have the name of a worker.
            await quiet(near.instance);
            await near.queen.push(queue, ['a']);
            assert.equal((await other.ended).status, 200);
        });
    }

    it('ends its poll on another host', async () => {
        const id = unique();
        const poll = startPoll(far, unique(), id);
        await parked(far, 1);
        await knowsOfPolls(near.queen);
        await beat(id, 'stopping');
        assert.equal((await until(() => poll.answer, 'the poll ends')).status, 204);
    });
});
