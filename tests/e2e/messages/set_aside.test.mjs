// A dead letter by request takes the message that fails, also from the middle of a batch.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ackNext, idsOf } from '../../lib/next.mjs';
import { ERROR_COMMITTED, unique, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const IDS = Array.from({ length: 10 }, (_, offset) => `m${offset}`);
const GROUP = { consumerGroup: 'g', subscriptionMode: 'all', batch: 10 };
const ERROR = 'card declined\n  at charge()';

describe('setting aside a message that fails in the middle of its batch', () => {
    const c = useQueen();

    async function failing(id = 'm4', { options = {}, parameters = {}, delivered = IDS, status = 'failed', error = ERROR } = {}) {
        const queue = unique();
        await c.queen.configure(queue, { retryLimit: 100, ...options });
        for (const part of [IDS.slice(0, 3), IDS.slice(3)]) await c.queen.push(queue, part, 'p');
        const batch = await c.queen.take(queue, delivered, { ...GROUP, ...parameters });
        await batch.ack([[id, status, error ?? undefined]]);
        const setAside = (message, body) => c.queen.post(`/api/v1/messages/${batch.partitionId}/${message}/dlq?counts=true`, { consumerGroup: 'g', ...body });
        return { queue, setAside, partitionId: batch.partitionId };
    }
    async function withoutFifth(variant) {
        const stuck = await failing('m4', variant);
        assert.equal((await stuck.setAside('m4')).status, 200);
        return stuck;
    }
    const letters = async (queue) => (await c.queen.dlq({ queue })).json.messages.map((letter) => [letter.transactionId, letter.errorMessage]);
    const why = async (queue) => (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json;
    const pendingOf = async (queue) => [
        (await why(queue)).pending,
        (await c.queen.get(`/api/v1/resources/queues/${queue}/depth?group=g`)).json.pending,
        (await c.queen.get('/api/v1/consumer-groups/g')).json[queue].partitions[0].offsetLag,
    ];

    /* Consumes all that is left, and returns the ids. `next` lets each ack pop. */
    async function drain(queue, parameters, next = false) {
        const received = [], pop = async () => {
            const answer = await c.queen.pop(queue, { ...GROUP, ...parameters });
            return answer.status === 200 ? answer.json : null;
        };
        let popped = await pop();
        while (popped?.messages.length > 0 && received.length <= IDS.length) {
            received.push(...idsOf(popped));
            const answer = parameters?.autoAck ? null : await ackNext(c.queen, popped, next ? { queue, batch: 1 } : undefined, { status: 'completed' });
            popped = answer?.json.next?.messages.length > 0 ? answer.json.next : await pop();
        }
        return received;
    }
    const without = (...ids) => IDS.filter((id) => !ids.includes(id));

    for (const [name, parameters, next] of [
        ['batches', {}], ['single pops', { batch: 1 }], ['batches of two', { batch: 2 }], ['autoAck', { autoAck: true }], ['acks that pop', { batch: 1 }, true],
    ]) {
        it(`keeps its error, and delivers all others in order to ${name}`, async () => {
            const { queue, setAside } = await failing();
            const { head, failing: message } = (await why(queue)).partitions[0];
            assert.deepEqual([head.transactionId, message?.transactionId, message?.offset, message?.data], ['m0', 'm4', 4, { t: 'm4' }]);
            const answer = await setAside('m4');
            assert.deepEqual([answer.status, answer.json.skipped, answer.json.redelivered], [200, 1, 0], answer.text);
            assert.equal((await setAside('m4')).status, 409);
            assert.deepEqual(await drain(queue, parameters, next), without('m4'));
            assert.deepEqual([await letters(queue), (await why(queue)).pending], [[['m4', ERROR]], 0]);
        });
    }

    it('refuses a message that is neither next nor failing', async () => {
        const { setAside } = await failing();
        assert.deepEqual([(await setAside('m3')).status, (await setAside('m5')).status], [409, 409]);
    });

    it('ends a lease only on request, and takes the last message or several', async () => {
        const { queue, setAside } = await failing('m9');
        await c.queen.take(queue, IDS, GROUP);
        assert.equal((await setAside('m9')).status, 409);
        assert.equal((await setAside('m9', { endLease: true, error: 'by hand' })).json.redelivered, 9);
        await (await c.queen.take(queue, without('m9'), GROUP)).ack([['m2', 'failed']]);
        assert.equal((await setAside('m2')).status, 200);
        assert.deepEqual(await drain(queue), without('m2', 'm9'));
        assert.deepEqual([await letters(queue), (await why(queue)).pending], [[['m2', 'Moved to the dead-letter queue by request'], ['m9', 'by hand']], 0]);
    });

    for (const options of [{}, { retentionEnabled: true, retentionSeconds: 3600 }]) {
        it(`delivers an early replay once, in its place, with the options ${JSON.stringify(options)}`, async () => {
            const { queue } = await withoutFifth({ options });
            assert.equal((await c.queen.post('/api/v1/dlq/replay', { queue })).status, 200);
            assert.deepEqual(await pendingOf(queue), [10, 10, 10]);
            assert.deepEqual(await drain(queue), IDS);
        });
    }

    it('is pending in no report, also while it is next', async () => {
        const { queue, setAside } = await withoutFifth();
        const truncation = await c.queen.post(`/api/v1/queues/${queue}/truncate`, { partition: 'p', beforeOffset: 6, force: true, dryRun: true });
        assert.deepEqual([await pendingOf(queue), truncation.json.unfinished], [[9, 9, 9], [{ consumerGroup: 'g', messages: 5 }]]);
        await (await c.queen.take(queue, IDS.slice(0, 4), GROUP)).complete();
        assert.deepEqual([await pendingOf(queue), (await why(queue)).partitions[0].head.transactionId], [[5, 5, 5], 'm5']);
        assert.equal((await setAside('m5')).status, 200);
        assert.deepEqual(await drain(queue), IDS.slice(6));
    });

    it('stays pending in the queue while another group awaits it', async () => {
        const { queue } = await withoutFifth();
        await (await c.queen.take(queue, ['m0'], { ...GROUP, consumerGroup: 'h', batch: 1 })).complete();
        assert.equal((await why(queue)).pending, 10);
    });

    it('leaves nothing pending if it is the last, and hides no other partition', async () => {
        const { queue, setAside } = await failing('m9');
        await setAside('m9');
        await (await c.queen.take(queue, without('m9'), GROUP)).complete();
        assert.deepEqual([await pendingOf(queue), (await why(queue)).partitions], [[0, 0, 0], []]);
        await c.queen.push(queue, ['other'], 'q');
        await c.queen.take(queue, ['other'], GROUP);
    });

    it('comes again only after a seek that goes back over it', async () => {
        const { queue } = await withoutFifth();
        async function seek(offset) {
            const path = `/api/v1/consumer-groups/g/queues/${queue}/partitions/p/seek?counts=true`;
            const answers = [await c.queen.post(path, { offset, dryRun: true }), await c.queen.post(path, { offset })];
            const [planned, done] = answers.map(({ json }) => [json.skipped, json.redelivered]);
            assert.deepEqual(planned, done);
            return done;
        }
        const [{ skippedIfRemoved, redeliveredIfRemoved }] = (await why(queue)).groups;
        assert.deepEqual([skippedIfRemoved, redeliveredIfRemoved], [0, 1]);
        assert.deepEqual([await seek(2), await seek(1)], [[2, 0], [0, 1]]);
        await (await c.queen.take(queue, IDS.slice(1, 4), GROUP)).complete();
        assert.deepEqual([await seek(4), await drain(queue)], [[0, 1], IDS.slice(4)]);
    });

    it('is not counted by a seek that passes it', async () => {
        const { queue } = await withoutFifth();
        const { json } = await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/seek?counts=true`, { toEnd: true });
        assert.equal(json.skipped, 9);
    });

    it('stays aside when a transaction sets a position before it', async () => {
        const { queue } = await withoutFifth();
        const answer = await c.queen.post('/api/v1/transaction', { positions: [{ queue, partition: 'p', consumerGroup: 'g', offset: 2 }] });
        assert.equal(answer.json.success, true, answer.text);
        assert.deepEqual(await drain(queue), without('m0', 'm1', 'm4'));
    });

    for (const calls of [[IDS.slice(0, 5)], [IDS.slice(0, 4), ['m4']]]) {
        it(`is settled for ${calls.length} late acks without a lease id`, async () => {
            const { queue, partitionId } = await withoutFifth();
            let results;
            for (const ids of calls) {
                const acknowledgments = ids.map((transactionId) => ({ transactionId, partitionId, status: transactionId === 'm4' ? 'dlq' : 'completed' }));
                results = (await c.queen.post('/api/v1/ack/batch', { consumerGroup: 'g', acknowledgments })).json;
            }
            assert.deepEqual([results.at(-1).error, await letters(queue), await drain(queue)], [ERROR_COMMITTED, [['m4', ERROR]], IDS.slice(5)]);
        });
    }

    it('is no longer the failing message after a retry without an error', async () => {
        const { queue, setAside } = await failing('m4', { status: 'retry', error: null });
        assert.equal((await setAside('m4')).status, 200);
        for (let i = 0; i < 2; i++) {
            await c.queen.take(queue, IDS.slice(0, 4), GROUP);
            await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/partitions/p/end-lease`, {});
        }
        assert.equal((await why(queue)).partitions[0].failing, undefined);
    });

    it('reads skipped once its dead letter is purged', async () => {
        const { queue, partitionId } = await withoutFifth();
        await c.queen.request('DELETE', `/api/v1/messages/${partitionId}/m4`);
        const state = async () => (await c.queen.get(`/api/v1/messages/${partitionId}/m4`)).json.consumerGroups[0].state;
        assert.equal(await state(), 'skipped');
        await drain(queue);
        assert.equal(await state(), 'skipped');
    });

    it('passes the older messages of a group that conflates', async () => {
        const { queue, setAside } = await failing('m9', { parameters: { conflation: true }, delivered: ['m9'] });
        assert.equal((await setAside('m9')).status, 200);
        assert.deepEqual([await drain(queue, { conflation: true }), await letters(queue)], [[], [['m9', ERROR]]]);
    });

    it('keeps the error of a message that was delivered alone, and of a job', async () => {
        const { queue, setAside } = await failing('m0', { parameters: { batch: 1 }, delivered: ['m0'] });
        await setAside('m0');
        const jobs = unique();
        await c.queen.configure(jobs, { leaseScope: 'message' });
        await c.queen.push(jobs, ['job']);
        const batch = await c.queen.take(jobs, ['job']);
        await batch.ack([['job', 'failed', ERROR]]);
        await c.queen.post(`/api/v1/messages/${batch.messages[0].partitionId}/job/dlq`, {});
        assert.deepEqual([await letters(queue), await letters(jobs)], [[['m0', ERROR]], [['job', ERROR]]]);
    });

    it("does not get the batch's error as its reason if it comes first in the batch", async () => {
        const { queue } = await failing('m0');
        await finish(c, ['dlq', 'add', queue, '--group', 'g', '--partition', 'p', '--yes']);
        assert.deepEqual(await letters(queue), [['m0', `Moved to the dead-letter queue by request\nThe error of its batch: ${ERROR}`]]);
    });

    it('is what queenctl why suggests and dlq add does', async () => {
        const { queue } = await failing();
        assert.match((await finish(c, ['why', queue])).out, /failing: +offset 4, transaction m4\n[^]*skip it: +queenctl dlq add/);
        const { err } = await finish(c, ['dlq', 'add', queue, '--group', 'g', '--partition', 'p', '--yes']);
        assert.match(err, /offset 4, transaction m4/);
        assert.doesNotMatch(err, /wrong message/);
        assert.deepEqual([await letters(queue), await drain(queue)], [[['m4', ERROR]], without('m4')]);
    });
});
