// Consumers that keep up with single messages, and what a message then costs PostgreSQL.
import { once, setMaxListeners } from 'node:events';
import http from 'node:http';
import { after, before } from 'node:test';
import { startInstance } from './instance.mjs';
import { countLoad, QUEUE_READ } from './internals/load_counts.mjs';
import { COUNTING, startCounting } from './internals/statement_counts.mjs';
import { databaseUrl, startPostgres } from './postgres.mjs';
import { Batch, Queen, sleep, unique, until } from './queen.mjs';
import { startQueenctl } from './queenctl.mjs';
import { quiet } from './quiet.mjs';

export const MESSAGES = 10;
export const LOOK_MS = 1000 / 3; // the ready board looks at a job queue once a second, and again while the answer is slow
export const OPTIONS_MS = 10000; // between the reads of a queue's options by queenctl work
const USED_PARTITIONS = 3;
const RUNS = 4; // of a load, at most

/** How often work at this interval can end within these seconds. A slow machine only raises the bound.
 * @param {number} seconds @param {number} intervalMs */
export const timesAtMost = (seconds, intervalMs) => Math.ceil(1000 * seconds / intervalMs) + 1;

/* Hosts with so many workers each, on a server that counts statements. No fallback poll hides a lost wake-up. An object with more settings may follow. */
export function useCountedHosts(...workers) {
    const settings = typeof workers.at(-1) === 'object' ? workers.pop() : {};
    const c = { hosts: [], quiet: (pids = []) => quiet(c.server, { processes: () => pids }, ...c.hosts.map((host) => host.instance)) };
    before(async () => {
        c.server = await startPostgres(COUNTING);
        await startCounting(c.server);
        const env = { QUEEN_DATABASE_URL: databaseUrl([c.server]), QUEEN_FALLBACK_POLL_MS: '60000', ...settings };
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

/** Runs queenctl work for the group g until the test `t` ends. Spread the result into the settings of loadCost().
 * @param {import('node:test').TestContext} t @param {Queen} queen @param {string[]} queues
 * @returns {Promise<{done: () => number, others: number[]}>} */
export async function runWork(t, queen, queues, concurrency = 10) {
    let handled = 0;
    const handler = http.createServer((request, response) => request.resume().on('end', () => response.end(() => handled++)));
    await once(handler.listen(0, '127.0.0.1'), 'listening');
    const { child, ended } = startQueenctl('', ['work', ...queues, '--group', 'g', '--concurrency', String(concurrency),
        '--post', `http://127.0.0.1:${handler.address().port}/`], { QUEENCTL_URL: queen.instance.url });
    t.after(() => {
        child.kill('SIGKILL');
        return ended.then(() => handler.close());
    });
    return { done: () => handled, others: [child.pid] };
}

/** @param {ReturnType<typeof useCountedHosts>} c @param {() => boolean} isDone @param {number[]} [others] */
const settle = (c, isDone, others) => until(isDone, 'the messages are acked').then(() => c.quiet(others));

/** A counter's sum over all hosts. @param {ReturnType<typeof useCountedHosts>} c @param {string} name */
async function counted(c, name) {
    const counters = await Promise.all(c.hosts.map((host) => host.servedCounters()));
    return counters.reduce((sum, host) => sum + host[name], 0);
}

/** countLoad(), repeated if the keeper's fallback look, which comes once a minute and makes polls look too, fell into it, or if isDisturbed() says so.
 * A cost that belongs to the load is in every run, so the last one shows it.
 * @param {ReturnType<typeof useCountedHosts>} c @param {() => Promise<unknown>} work
 * @param {(counts: import('./internals/load_counts.mjs').LoadCounts) => boolean} [isDisturbed] */
export async function countBetweenLooks(c, work, isDisturbed = () => false) {
    for (let run = 1; ; run++) {
        const looks = await counted(c, 'keeper_looks');
        await c.quiet(); // the polls may still be answering an earlier look
        const counts = await countLoad(c.server, work), keeperLooked = await counted(c, 'keeper_looks') !== looks;
        if (run === RUNS || !(keeperLooked || isDisturbed(counts))) return counts;
    }
}

/** @typedef {object} Load
 * @property {(n: number) => Promise<unknown>} push sends message n, counted from 0 through the warm-up and the load
 * @property {() => number} done the deliveries so far, such as consume() and runWork() return
 * @property {number} [messages] that are counted
 * @property {number} [warmup] messages before those
 * @property {number} [groups] that each get every message
 * @property {number} [gapMs] between pushes, which then do not wait for the last message to be acked
 * @property {number[]} [others] the process ids of clients */

/** The totals of countLoad() for a load of single messages. Without gapMs, the broker is quiet before each push.
 * A push that meets its poll while that looks or is renewed hands nothing over. `statements` leaves out the claim that then delivers
 * the message, at most one a second. A look can also name a message that is being claimed, so a load with an empty claim is run again.
 * `statements` also leaves out the reads of options by a client in `others`, unless there is more than one in each OPTIONS_MS.
 * @param {ReturnType<typeof useCountedHosts>} c @param {Load} load */
export async function loadCost(c, { push, done, messages = MESSAGES, warmup = 3, groups = 1, gapMs, others }) {
    const before = done();
    let sent = 0;
    async function send(count) {
        for (const end = sent + count; sent < end;) {
            await push(sent++);
            if (gapMs !== undefined && sent < end) await sleep(gapMs); // the rate of the load
            else await settle(c, () => done() >= before + groups * sent, others);
        }
    }
    await send(warmup);
    let handedOver = 0;
    const counts = await countBetweenLooks(c, async () => {
        const earlier = await counted(c, 'pop_handovers');
        await send(messages);
        handedOver = await counted(c, 'pop_handovers') - earlier;
    }, ({ statements: { claims = 0, searches = 0 } }) => claims + searches > groups * messages - handedOver);
    let missed = handedOver > 0 ? Math.min(messages - handedOver, timesAtMost(counts.seconds, 1000)) : 0;
    for (const kind of ['claims', 'searches']) {
        for (; missed > 0 && kind in counts.statements; missed--) {
            if (--counts.statements[kind] === 0) delete counts.statements[kind];
        }
    }
    if (others && counts.statements[QUEUE_READ] <= Math.ceil(1000 * counts.seconds / OPTIONS_MS)) delete counts.statements[QUEUE_READ];
    return counts;
}

/** The totals of loadCost(), divided by its messages: the statements by kind, and the rows that were fetched or written. `seconds` is not divided.
 * All partitions are written just before. The ready board may look at the queue once a second for each host and group, which is not listed.
 * @param {ReturnType<typeof useCountedHosts>} c @param {string} queue @param {() => number} done */
export async function messageCost(c, queue, done, { partitions = ['Default'], groups = 1, producers = [c.queen], payload = 1, others } = {}) {
    const pushTo = (producer, names) => producer.pushItems(names.map((partition) => ({ queue, partition, transactionId: unique(), payload })));
    for (const producer of producers) {
        const expected = done() + groups * partitions.length;
        await pushTo(producer, partitions);
        await settle(c, () => done() >= expected, others);
    }
    const push = (n) => pushTo(producers[n % producers.length], [partitions[n % USED_PARTITIONS % partitions.length]]);
    const { statements: { looks = 0, ...statements }, byKind, total, seconds } = await loadCost(c, { push, done, groups, others, warmup: 0 });
    if (looks > timesAtMost(seconds, LOOK_MS) * c.hosts.length * groups) statements.looks = looks;
    const rowsOf = ({ fetched = 0, written = 0 } = {}) => fetched + written;
    return {
        statements: Object.fromEntries(Object.entries(statements).map(([kind, count]) => [kind, count / MESSAGES])),
        rows: (rowsOf(total) - rowsOf(byKind.looks)) / MESSAGES,
        seconds,
    };
}
