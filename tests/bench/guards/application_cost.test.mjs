// The statements and rows that an application's load causes in total. tests/bench/applications.mjs measures the CPU time of these loads.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { consume, countBetweenLooks, loadCost, LOOK_MS, MESSAGES, runWork, timesAtMost, useCountedHosts } from '../../lib/everyday.mjs';
import { jobIds, jobQueue } from '../../lib/jobs.mjs';
import { popList } from '../../lib/lists.mjs';
import { unique } from '../../lib/queen.mjs';

describe('the total cost of a load', () => {
    const c = useCountedHosts(1);

    it('is a push and an ack for each job of one plain queue', async (t) => {
        const queue = await jobQueue(c.queen, []);
        const { statements: { looks = 0, ...statements }, byKind: { pushes, acks }, seconds } = await loadCost(c, {
            ...await runWork(t, c.queen, [queue]),
            push: () => c.queen.pushItems([{ queue, payload: 1 }]),
        });
        assert.deepEqual(statements, { pushes: MESSAGES, acks: MESSAGES });
        assert.ok(looks <= timesAtMost(seconds, LOOK_MS), `${looks} looks in ${seconds} s`);
        const [fetched, written] = ['fetched', 'written'].map((rows) => (pushes[rows] + acks[rows]) / MESSAGES);
        assert.ok(fetched > 0 && fetched <= 20 && written > 0 && written <= 8, `a job fetches ${fetched} rows and writes ${written}`);
    });

    const LIMITS = { rateLimit: { messages: 1000, perSeconds: 1 }, maxConcurrency: 100 };
    const POLL = { wait: true, timeout: 50000, consumerGroup: 'g' };
    const polls = (count, parameters) => Array(count).fill({ queen: c.queen, parameters });
    const rowsOf = (...kinds) => kinds.reduce((sum, { fetched = 0, written = 0 } = {}) => sum + fetched + written, 0);

    for (const [limit, value] of Object.entries(LIMITS)) {
        it(`is a push and an ack for each message below a ${limit}, and a claim for a further group`, async (t) => {
            for (const options of [{}, { profile: 'jobs' }]) {
                const queue = unique();
                await c.queen.configure(queue, { ...options, [limit]: value });
                const done = consume(t, queue, ['a', 'b'].flatMap((consumerGroup) => polls(2, { batch: 1, consumerGroup })));
                const { statements: { looks = 0, claims = 0, searches = 0, acks, ...statements }, total, byKind, seconds } =
                    await loadCost(c, { done, groups: 2, push: () => c.queen.pushItems([{ queue, payload: 1 }]) });
                assert.deepEqual(statements, { pushes: MESSAGES });
                assert.ok(claims + searches <= MESSAGES + looks, `${claims} claims and ${searches} searches`); // a look may name what is being claimed
                assert.ok(acks <= 2 * MESSAGES && looks <= 2 * timesAtMost(seconds, LOOK_MS), `${acks} acks and ${looks} looks in ${seconds} s`);
                const rows = (rowsOf(total) - rowsOf(byKind.looks)) / MESSAGES;
                assert.ok(rows <= 100, `${rows} rows for a message`);
            }
        });
    }

    it('is a push and an ack for each message of a namespace, however many queues it has', async (t) => {
        let few;
        for (const count of [5, 100]) {
            const namespace = unique('n'), queues = jobIds(count, `${namespace}.q`);
            await popList(c.queen, queues, { consumerGroup: 'g' });
            const done = consume(t, undefined, polls(3, { namespace, autopilot: true }));
            await c.quiet();
            const { statements, total } = await loadCost(c, { done, warmup: 10, push: (n) => c.queen.pushItems([{ queue: queues[n % 5], payload: 1 }]) });
            assert.deepEqual(statements, { pushes: MESSAGES, acks: MESSAGES });
            assert.ok(rowsOf(total) <= 1.2 * (few ??= rowsOf(total)), `${rowsOf(total)} rows with ${count} queues, ${few} with five`);
        }
    });

    it('has no search for a backlog that arrives in several queues of a namespace', async (t) => {
        const namespace = unique('n'), queues = jobIds(5, `${namespace}.q`);
        const done = consume(t, undefined, polls(2, { namespace, autopilot: true }));
        const push = (n) => c.queen.pushItems(jobIds(20).map((partition, i) => ({ queue: queues[i % 5], partition, payload: n })));
        const { statements } = await loadCost(c, { done, push, groups: 20, messages: 2, warmup: 2 });
        assert.equal(statements.searches, undefined, JSON.stringify(statements));
    });

    it('is nothing for idle polls of a namespace and a list, while another queue gets pushes', async (t) => {
        const namespace = unique('n'), queues = jobIds(100, `${namespace}.q`), other = unique(), leaving = new AbortController();
        t.after(() => leaving.abort());
        await c.queen.configure(queues[0], { delayedProcessing: 1 });
        await popList(c.queen, queues, { consumerGroup: 'g' });
        const wait = () => [c.queen.popDiscover({ ...POLL, namespace }, leaving), popList(c.queen, queues, POLL, leaving)].forEach((poll) => poll.catch(() => {}));
        wait();
        await c.quiet(); // the first push that a poll by namespace hears of makes it read its queues again
        await c.queen.pushItems([{ queue: other, payload: 1 }]);
        await c.quiet();
        const { statements } = await countBetweenLooks(c, async () => {
            for (let i = 0; i < MESSAGES; i++) await c.queen.pushItems([{ queue: other, payload: 1 }]);
            assert.equal((await popList(c.queen, queues.slice(1), { ...POLL, timeout: 1 })).status, 204);
            await c.quiet();
        });
        assert.deepEqual(statements, { pushes: MESSAGES });
    });

    it('has no search of a paused or delayed queue for the messages of another in its list', async (t) => {
        const [paused, delayed, busy] = [unique(), unique(), await jobQueue(c.queen, [])], leaving = new AbortController();
        t.after(() => leaving.abort());
        await c.queen.configure(paused, { paused: true });
        await c.queen.configure(delayed, { delayedProcessing: 3600 });
        for (const queue of [paused, delayed]) await c.queen.push(queue, ['held']);
        let served = 0;
        (async () => {
            for (;;) served += (await popList(c.queen, [paused, delayed, busy], { ...POLL, batch: 1 }, leaving)).json.messages.length;
        })().catch(() => {});
        const { statements: { looks = 0, ...statements }, seconds } = await loadCost(c, { done: () => served, push: () => c.queen.pushItems([{ queue: busy, payload: 1 }]) });
        assert.deepEqual(statements, { pushes: MESSAGES });
        assert.ok(looks <= timesAtMost(seconds, LOOK_MS), `${looks} looks in ${seconds} s`);
    });
});
