// A consumer that keeps up causes no search and no empty claim. Each count is a total, divided by the number of messages.
import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { describe, it } from 'node:test';
import { consume, messageCost, MESSAGES, runWork, timesAtMost, useCountedHosts } from '../../lib/everyday.mjs';
import { knowsOfPolls } from '../../lib/far_host.mjs';
import { countStatements } from '../../lib/internals/statement_counts.mjs';
import { jobIds, jobQueue } from '../../lib/jobs.mjs';
import { unique } from '../../lib/queen.mjs';

const AUTO = { autopilot: true };
const GAPS_MS = 1000; // for which a worker remembers that another host writes too
const HANDED_OVER = { pushes: 1, acks: 1 };
const times = (count, consumer) => Array(count).fill(consumer);
const named = (count) => ({ partitions: jobIds(count, 'p') });
const KINDS = {
    'an ordered queue': { make: async () => unique(), pushes: named(3), claim: 'claims' },
    'a job queue': { make: (queen) => jobQueue(queen, []), pushes: {}, claim: 'searches' },
};

describe('the cost of a message, with one worker', () => {
    const c = useCountedHosts(1);
    const cost = (t, queue, parameters, pushes, consumers = 3) =>
        messageCost(c, queue, consume(t, queue, times(consumers, { queen: c.queen, parameters })), pushes);

    for (const [kind, { make, pushes, claim }] of Object.entries(KINDS)) {
        for (const parameters of [AUTO, { ...AUTO, batch: 10 }, { ...AUTO, consumerGroup: undefined }, { batch: 1 }, { batch: 10, partitions: 10 }]) {
            it(`is a push and an ack in ${kind}: ${Object.keys(parameters)}`, async (t) => {
                assert.deepEqual((await cost(t, await make(c.queen), parameters, pushes)).statements, HANDED_OVER);
            });
        }

        it(`does not grow with the waiting consumers of ${kind}`, async (t) => {
            let first;
            for (const consumers of [1, 10, 200]) {
                const { statements, rows } = await cost(t, await make(c.queen), AUTO, pushes, consumers);
                assert.deepEqual(statements, HANDED_OVER);
                assert.ok(rows <= 1.5 * (first ??= rows), `${rows} rows with ${consumers}, ${first} with one`);
            }
        });

        it(`is a claim and an ack for each further group of ${kind}`, async (t) => {
            const queue = await make(c.queen);
            const done = consume(t, queue, ['a', 'b', 'c'].flatMap((consumerGroup) => times(3, { queen: c.queen, parameters: { ...AUTO, consumerGroup } })));
            const { acks, [claim]: claims, ...others } = (await messageCost(c, queue, done, { ...pushes, groups: 3 })).statements;
            assert.deepEqual(others, { pushes: 1 });
            assert.ok(claims < 2.5 && acks <= 3, `${claims} claims and ${acks} acks`);
        });

        for (const concurrency of [1, 10]) {
            it(`is a push and an ack for queenctl work --concurrency ${concurrency} on ${kind}`, async (t) => {
                const queue = await make(c.queen);
                await c.queen.configure(queue);
                const { done, others } = await runWork(t, c.queen, [queue], concurrency);
                assert.deepEqual((await messageCost(c, queue, done, { ...pushes, others })).statements, HANDED_OVER);
            });
        }
    }

    it('is a push and an ack in named partitions of a job queue', async (t) => {
        const queue = await jobQueue(c.queen, ['first']);
        await (await c.queen.take(queue, ['first'], { consumerGroup: 'g' })).complete();
        assert.deepEqual((await cost(t, queue, AUTO, named(3))).statements, HANDED_OVER);
    });

    it('does not grow with the recently written partitions', async (t) => {
        let last;
        for (const partitions of [1000, 100, 10]) {
            const { statements, rows } = await cost(t, unique(), AUTO, named(partitions));
            assert.deepEqual(statements, HANDED_OVER);
            assert.ok((last ??= rows) <= 1.25 * rows, `${rows} rows with ${partitions}, ${last} with 1,000`);
        }
    });

    it('is a push and a claim for autoAck polls by namespace', async (t) => {
        const queue = unique(), leaving = new AbortController();
        await c.queen.configure(queue, {}, { namespace: queue });
        t.after(() => leaving.abort());
        setMaxListeners(0, leaving.signal);
        let served = 0;
        const poll = async () => {
            for (;;) {
                const { status } = await c.queen.popDiscover({ namespace: queue, autoAck: true, wait: true, timeout: 50000 }, { signal: leaving.signal });
                served += status === 200;
            }
        };
        for (let i = 0; i < 20; i++) poll().catch(() => {});
        assert.deepEqual((await messageCost(c, queue, () => served)).statements, { pushes: 1, claims: 1 });
    });

    it('has no claim for the idle polls of other partitions under autoAck', async (t) => {
        const queue = unique(), ids = jobIds(20), leaving = new AbortController();
        t.after(() => leaving.abort());
        await c.queen.push(queue, ids, 'busy');
        c.queen.popPartition(queue, 'idle', { wait: true, timeout: 50000 }, { signal: leaving.signal }).catch(() => {});
        const { claims, searches } = await countStatements(c.server, async () => {
            for (const id of ids) {
                await c.quiet();
                await c.queen.take(queue, [id], { autoAck: true, batch: 1 });
            }
        });
        assert.ok(claims + searches < 1.5 * ids.length, `${claims} claims and ${searches} searches`);
    });

    it('is a claim and an ack after queen.push', async (t) => {
        const queue = unique();
        const sql = { pushItems: ([{ partition }]) => c.server.psql(`select queen.push('${queue}', '${partition}', '1')`) };
        const { outboxReads, ...others } = (await cost(t, queue, AUTO, { ...named(1), producers: [sql] })).statements;
        assert.deepEqual(others, { outboxStores: 1, claims: 1, acks: 1 });
        assert.ok(outboxReads <= 3, `${outboxReads} reads`); // each of the keeper's connections gets the notification
    });
});

describe('the cost of a message, with four workers and a second host', () => {
    const c = useCountedHosts(4, 1);
    const LAYOUTS = {
        'on the host with four workers': ([a]) => ({ producers: [a], consumers: times(12, { queen: a }) }),
        'if only the other host consumes': ([a, b]) => ({ producers: [b], consumers: times(12, { queen: a }) }),
        'if both hosts consume': ([a, b]) => ({ producers: [b], consumers: [a, b].flatMap((queen) => times(3, { queen })) }),
        'if the other host gets the ack': ([a, b]) => ({ producers: [b], consumers: [{ queen: a, acker: b }, { queen: b, acker: a }] }),
        'if both hosts push': ([a, b]) => ({ producers: [a, b], consumers: times(3, { queen: b }) }),
    };

    for (const [kind, { make, pushes, claim }] of Object.entries(KINDS)) {
        for (const [layout, arrange] of Object.entries(LAYOUTS)) {
            it(`is at most one claim more in ${kind}, ${layout}`, async (t) => {
                const queue = await make(c.queen), { producers, consumers } = arrange(c.hosts);
                consume(t, unique(), c.hosts.map((queen) => ({ queen })));
                for (const host of c.hosts) await knowsOfPolls(host);
                const done = consume(t, queue, consumers.map((consumer) => ({ ...consumer, parameters: AUTO })));
                const { statements: { [claim]: claims = 0, slowPushes = 0, ...others }, seconds } = await messageCost(c, queue, done, { ...pushes, producers });
                assert.deepEqual(others, HANDED_OVER);
                assert.ok(claims < 1.5, `${claims} claims`); // a look may name what is being claimed
                const most = producers.length > 1 ? producers.length * timesAtMost(seconds, GAPS_MS) : 0;
                assert.ok(slowPushes <= most / MESSAGES, `${slowPushes} slow pushes for each message in ${seconds} s`);
            });
        }
    }
});
