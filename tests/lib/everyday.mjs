// Consumers that keep up with single messages, and what a message then costs PostgreSQL.
import { setMaxListeners } from 'node:events';
import { after, before } from 'node:test';
import { startInstance } from './instance.mjs';
import { COUNTING, countStatements, startCounting } from './internals/statement_counts.mjs';
import { databaseUrl, startPostgres } from './postgres.mjs';
import { Batch, Queen, unique, until } from './queen.mjs';
import { quiet } from './quiet.mjs';

const SAMPLES = 9;
const SAMPLED_PARTITIONS = 3;

/* Hosts with so many workers each, on a server that counts statements. No fallback poll hides a lost wake-up. */
export function useCountedHosts(...workers) {
    const c = { hosts: [], quiet: (pids = []) => quiet(c.server, { processes: () => pids }, ...c.hosts.map((host) => host.instance)) };
    before(async () => {
        c.server = await startPostgres(COUNTING);
        await startCounting(c.server);
        const env = { QUEEN_DATABASE_URL: databaseUrl([c.server]), QUEEN_FALLBACK_POLL_MS: '60000' };
        for (const count of workers) c.hosts.push(new Queen(await startInstance({ workers: count, env })));
        [c.queen] = c.hosts;
    }, { timeout: 120000 });
    after(async () => {
        for (const host of c.hosts) {
            host.close();
            await host.instance.stop();
        }
        await c.server?.remove();
    });
    return c;
}

/* Runs a consumer for each of { queen, acker, parameters } until the test `t` ends. Returns a function that counts their messages. */
export function consume(t, queue, consumers) {
    const leaving = new AbortController(), { signal } = leaving;
    let done = 0;
    setMaxListeners(0, signal);
    const loops = consumers.map(async ({ queen, acker = queen, parameters }) => {
        const poll = { consumerGroup: 'g', wait: true, timeout: 50000, ...parameters };
        for (;;) {
            const answer = await (poll.namespace ? queen.popDiscover(poll, { signal }) : queen.pop(queue, poll, { signal }));
            const acked = answer.status === 200 ? await new Batch(acker, answer.json).complete() : [];
            done += acked.length;
        }
    }).map((loop) => loop.catch((error) => signal.aborted || Promise.reject(error)));
    t.after(() => {
        leaving.abort();
        return Promise.all(loops);
    });
    return () => done;
}

/* The median counts of countStatements() for one message, without the zeros. Medians leave out first plans and periodic looks.
 * The buffers are the fewest: a row's first update on a full page or in a new epoch also writes its indexes.
 * All partitions are written just before. done() counts the deliveries that were acked. others: the process ids of clients. */
export async function messageCost(c, queue, done, { partitions = ['Default'], groups = 1, producers = [c.queen], payload = 1, others } = {}) {
    const deliver = async (producer, names) => {
        const expected = done() + groups * names.length;
        await producer.pushItems(names.map((partition) => ({ queue, partition, transactionId: unique(), payload })));
        await until(() => done() >= expected, 'the messages are acked');
        await c.quiet(others);
    };
    for (const producer of producers) await deliver(producer, partitions);
    const samples = [];
    for (let i = 0; i < SAMPLES; i++)
        samples.push(await countStatements(c.server, () => deliver(producers[i % producers.length], [partitions[i % SAMPLED_PARTITIONS % partitions.length]])));
    const median = (kind) => samples.map((counts) => counts[kind]).sort((a, b) => a - b)[SAMPLES >> 1];
    const kinds = Object.keys(samples[0]).filter((kind) => kind !== 'buffers');
    const statements = Object.fromEntries(kinds.map((kind) => [kind, median(kind)]).filter(([, count]) => count > 0));
    if (partitions[0] === 'Default') delete statements.looks; // a job queue has one each second, however slow the test is
    return { buffers: Math.min(...samples.map(({ buffers }) => buffers)), statements };
}
