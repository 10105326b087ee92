// The warning of a seek that takes a reading queue back.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useQueen } from '../../lib/queen.mjs';
import { caughtUp, drain, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';
import { finish } from '../ctl/program.mjs';

const START = { timestamp: '2000-01-01T00:00:00Z' };

describe('a seek back', () => {
    const c = useQueen();

    async function scene() {
        const source = await newQueue(c.queen), reader = await newQueue(c.queen, { from: source });
        await pushEvents(c.queen, source, [['1'], ['2']]);
        await caughtUp(c.queen, source, reader);
        async function warningOf(group, path, body) {
            const answer = await c.queen.post(`/api/v1/consumer-groups/${encodeURIComponent(group)}/queues/${source}/${path}`, body);
            assert.equal(answer.status, 200, answer.text);
            return answer.headers['queen-warning'];
        }
        return { source, reader, warningOf };
    }

    it('of a reader warns of the order, as does its dry run', async () => {
        const { source, reader, warningOf } = await scene();
        for (const [path, target] of [['seek', START], ['partitions/Default/seek', { offset: 1 }]]) {
            for (const dryRun of [true, false]) assert.match(await warningOf(placeOf(reader), path, { ...target, dryRun }), /^note: .*out of order.*dedup window$/);
            await caughtUp(c.queen, source, reader);
        }
        const { err } = await finish(c, ['seek', source, '--group', placeOf(reader), '--to', 'start', '--dry-run']);
        assert.match(err, /^queenctl: note: a seek back .*out of order/m);
    });

    it('of another group does not, nor does a seek forward', async () => {
        const { source, reader, warningOf } = await scene();
        await drain(c.queen, source, { consumerGroup: 'g', subscriptionMode: 'all' });
        for (const dryRun of [true, false]) {
            assert.equal(await warningOf('g', 'seek', { ...START, dryRun }), undefined);
            assert.equal(await warningOf(placeOf(reader), 'seek', { toEnd: true, dryRun }), undefined);
        }
    });
});
