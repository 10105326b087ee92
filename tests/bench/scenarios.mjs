// The scenarios of make bench that take seconds; a function each, with instances of their own.
// seconds: of a step. base: the baselines of this run, null when they were not asked for.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { asArguments, configure, generate, idle, inTurn, measure, middle, onInstance, provision } from './measure.mjs';
import { cpuPer1000, figures, line, round, target } from './report.mjs';
import { sleep } from '../lib/wait.mjs';

const pushed = (m) => m.load.push.msgs_per_s;
const acked = (m) => m.load.ack.msgs_per_s;
const delivered = (m) => m.load.delivery.msgs_per_s;

/* Stores so many messages, 100 a request unless told otherwise. */
export async function fill(instance, expect, options) {
    const load = await generate(asArguments({ port: instance.port, scenario: 'push', messages: 100, seconds: 120, warmup: 0, expect, ...options }));
    if (load.loadgen.errors > 0 || load.loadgen.pushed !== expect) throw new Error(`only ${load.loadgen.pushed} of ${expect} messages could be stored`);
}

export async function push1({ seconds, base }) {
    for (const [name, partitions] of [['one partition', 1], ['100 partitions', 100]]) {
        const m = await onInstance({}, (instance) => middle(() => measure(instance, { scenario: 'push', partitions, seconds }), pushed));
        figures(`a: push 1, ${name}`, m, ['push']);
        target(`push 1, ${name}, /s`, pushed(m), '>= 15000');
        if (base) target(`push 1, ${name} / null FastCGI request`, pushed(m) / base.nullFcgi, '>= 0.35');
    }
}

export async function push100({ seconds, base }) {
    const m = await onInstance({}, (instance) => middle(() => measure(instance, { scenario: 'push', partitions: 100, messages: 100, seconds }), pushed));
    figures('b: push 100, 100 partitions', m, ['push']);
    target('push 100, msg/s', pushed(m), '>= 300000');
    if (base) target('push 100 / table queue, send 100', pushed(m) / base.send100, '>= 2');
}

/* At a given rate there are clients enough for their number not to be what holds the load back. */
export async function thinCycle({ seconds }) {
    await onInstance({}, async (instance) => {
        const cycle = (options) => middle(() => measure(instance, { scenario: 'cycle', queues: 100, seconds, ...options }), delivered);
        const runs = {
            'as fast as it goes': await cycle(),
            'at 5,000 msg/s': await cycle({ rate: 5000, connections: 256, warmup: 3 }),
        };
        for (const [name, m] of Object.entries(runs)) {
            figures(`c: thin cycle ${name}`, m, ['push', 'ack', 'delivery']);
            target(`thin cycle ${name}, msg/s`, delivered(m), name.startsWith('at') ? '>= 4950' : '>= 5000');
            target(`thin cycle ${name}, p99 from push to delivery, ms`, m.load.delivery.p99_ms, '< 100');
        }
        const full = runs['as fast as it goes']; // with less to do, commits gather less: latency is worth more than they are
        target('thin cycle as fast as it goes, commits per delivered message', full.commits / full.count('pop_messages'), '< 0.2');
    });
}

/* What was pushed together lies in one segment, which is read again for each message that is popped alone. */
export async function popAck({ seconds, base }) {
    for (const [batch, messages, rate, ratio] of [[1, 1, 5000, 1.5], [1, 100, 5000, 1.5], [100, 100, 200000, 4]]) {
        const name = `pop + ack, batch ${batch}, pushed by ${messages}`;
        const m = await onInstance({}, (instance) => middle(async () => {
            const prefix = `d${process.hrtime.bigint()}`;
            const expect = (batch === 1 ? 10000 : 500000) * seconds;
            await fill(instance, expect, { prefix, messages, partitions: 100 });
            return measure(instance, { scenario: 'drain', prefix, batch, expect, seconds, warmup: 0 });
        }, acked));
        figures(`d: ${name}, 100 partitions`, m, ['pop', 'ack']);
        target(`${name}, msg/s`, acked(m), `>= ${rate}`);
        if (base) target(`${name} / table queue, read + delete ${batch}`, acked(m) / base[`read${batch}`], `>= ${ratio}`);
    }
}

/* Every message is alone in its partition, so that each ack is that of a whole batch. All are popped
 * first; only their acks are measured. most: acks a second that there are messages for. */
async function acksAlone(instance, seconds, most) {
    const file = path.join(os.tmpdir(), `queen-acks-${process.pid}`);
    const queues = { prefix: `e${process.hrtime.bigint()}`, queues: 100, partitions: 100 * Math.ceil((most * seconds) / 10000) }; // a push fills 100
    try {
        await provision(instance, queues);
        await fill(instance, queues.queues * queues.partitions, { ...queues, spread: 100 });
        const leases = await measure(instance, { scenario: 'lease', ...queues, connections: 100, file, seconds: 300, warmup: 0 });
        if (leases.count('pop_messages') !== queues.queues * queues.partitions) throw new Error(`only ${leases.count('pop_messages')} messages could be leased`);
        return await measure(instance, { scenario: 'ack', connections: 128, file, seconds, warmup: 0 });
    } finally {
        fs.rmSync(file, { force: true });
    }
}

export async function acks({ seconds }) {
    const [fused, unfused, ratio] = await onInstance({}, (full) => onInstance({ env: { QUEEN_ACK_FUSION: '0' } }, (bare) => inTurn(
        { run: () => acksAlone(full, seconds, 20000), rate: acked },
        { run: () => acksAlone(bare, seconds, 8000), rate: acked })));
    const hash = await onInstance({ env: { QUEEN_ACK_REGISTRY: '0', QUEEN_ACK_FUSION: '0' } }, (instance) => acksAlone(instance, seconds, 8000));
    const postgres = (m) => cpuPer1000(m, 'postgres', 'ack');
    figures('e: acks alone, 128 consumers', fused, ['ack']);
    figures('e: acks alone, 128 consumers, QUEEN_ACK_FUSION=0', unfused, ['ack']);
    figures('e: acks alone, 128 consumers, no registry and no fusion', hash, ['ack']);
    target('acks alone, cursor rows per commit', fused.rowsPerCommit, '>= 30');
    target('acks alone / the same with QUEEN_ACK_FUSION=0', ratio, '>= 4');
    target("acks alone, PostgreSQL's CPU per ack / the same without registry and fusion", postgres(fused) / postgres(hash), '< 0.2');
}

export async function latency({ seconds }) {
    for (const [rate, times] of [[20, 6], [200, 2], [2000, 1]]) {
        const run = (instance) => measure(instance, { scenario: 'cycle', queues: 20, connections: 100, rate, seconds: times * seconds, warmup: 5 });
        const m = await onInstance({}, (instance) => middle(() => run(instance), (r) => 1 / r.load.delivery.p50_ms));
        figures(`f: end to end at ${rate} msg/s, 20 queues`, m, ['push', 'ack', 'delivery']);
        if (rate !== 20) continue;
        target('long poll at 20 msg/s, p50 from push to delivery, ms', m.load.delivery.p50_ms, '< 3');
        target('long poll at 20 msg/s, p99 from push to delivery, ms', m.load.delivery.p99_ms, '< 10');
    }
}

/* {cores, mb of nginx and workers} while nothing is asked of the instance. */
async function look(instance, what, seconds) {
    const { cores, mib } = await idle(instance, seconds);
    const mb = Math.round(mib * 1.048576);
    line('Idle', ['what', 'cores', 'MB of nginx and workers'], [what, round(cores), mb]);
    return { cores, mb };
}

/* The first look is over before anybody's poll of 30 s ends, in the second everybody's ends once. */
async function parked(instance, consumers) {
    const queues = { prefix: 'g', queues: 100, partitions: consumers / 100 };
    await provision(instance, queues);
    const woken = generate(asArguments({ port: instance.port, scenario: 'wake', ...queues, connections: consumers, warmup: 58, seconds: 30 }));
    await sleep(6000);
    const { counters } = JSON.parse(await instance.queenctl('status', '--json'));
    if (counters.pop_parked !== consumers) throw new Error(`${counters.pop_parked} of ${consumers} consumers are parked`);
    const still = await look(instance, `${consumers} parked consumers`, 20);
    const polling = await look(instance, `${consumers} parked consumers and their next polls, every 30 s`, 30);
    const { loadgen } = await woken;
    if (loadgen.errors > 0 || loadgen.delivered !== consumers) throw new Error(`${loadgen.delivered} of ${consumers} consumers woken, ${loadgen.errors} errors`);
    line('Waking all parked consumers', ['consumers', 'all have a message after, s'], [consumers, loadgen.seconds]);
    return { still, polling };
}

export async function idling() {
    await onInstance({}, (instance) => parked(instance, 1000));
    const { still, polling } = await onInstance({}, (instance) => parked(instance, 5000));
    target('5,000 parked consumers, cores', still.cores, '< 0.02');
    target('5,000 parked consumers and their next polls, cores', polling.cores, '< 0.02');
    target('5,000 parked consumers, MB of nginx and workers', polling.mb, '< 150');
    await onInstance({}, async (instance) => {
        await look(instance, 'an empty instance', 30);
        await instance.psql(`select count((queen.configure_v2('queue-' || i, '{"options":{"retentionEnabled":true,"retentionSeconds":3600}}', false)).answer) from generate_series(1, 10000) i`);
        await sleep(15000);
        const { cores } = await look(instance, '10,000 configured queues, nobody connected', 60);
        target('10,000 configured queues, nobody connected, cores', cores, '< 0.01');
    });
}

/* One consumer pops what lies in the active partitions, so that all sizes have the same load; always
 * all of it, as a message left with its lease would block its partition. */
async function popAmong(partitions, active, seconds) {
    return onInstance({}, async (instance) => {
        await provision(instance, { prefix: 'h', partitions });
        const first = await fetch(`${instance.url}/api/v1/pop/queue/h-0?consumerGroup=bench`); // makes the group's cursors
        if (first.status !== 204) throw new Error(`pop of an empty queue: ${first.status}`);
        await instance.psql('vacuum analyze');
        const expect = Math.max(200 * seconds, 2 * active); // all are active for half of the time at least
        const m = await middle(async () => {
            await fill(instance, expect, { prefix: 'h', partitions: active, messages: 1, connections: 1 });
            return measure(instance, { scenario: 'drain', prefix: 'h', connections: 1, batch: 1, expect, seconds: 120, warmup: 0 });
        }, (run) => 1 / run.load.pop.p50_ms);
        return figures(`h: pop + ack, ${active} of ${partitions} partitions active`, m, ['pop', 'ack']);
    });
}

/* Consumers come back to a message in each of many partitions, all of them new. */
async function popBacklog(partitions) {
    return onInstance({}, async (instance) => {
        const m = await middle(async () => {
            const queue = { prefix: `h${process.hrtime.bigint()}`, partitions };
            await fetch(`${instance.url}/api/v1/pop/queue/${queue.prefix}-0?consumerGroup=bench`);
            await fill(instance, partitions, { ...queue, spread: 100 });
            return measure(instance, { scenario: 'drain', ...queue, batch: 1, expect: partitions, seconds: 120, warmup: 0 });
        }, acked);
        return figures(`h: pop + ack, a message in each of ${partitions} partitions`, m, ['pop', 'ack']);
    });
}

export async function partitions({ seconds }) {
    const rates = [];
    for (const partitions of [5000, 50000]) rates.push(acked(await popBacklog(partitions)));
    target('pop + ack, a message in each of 50,000 partitions / of 5,000: msg/s', rates[1] / rates[0], '>= 0.67');
    const postgres = (m) => cpuPer1000(m, 'postgres', 'pop');
    for (const [name, small, large] of [['1% active', 1, 1000], ['100 active', 100, 100]]) {
        const few = await popAmong(100, small, seconds);
        if (name === '1% active') await popAmong(10000, 100, seconds);
        const many = await popAmong(100000, large, seconds);
        target(`pop among 100,000 partitions / among 100, ${name}: p50`, many.load.pop.p50_ms / few.load.pop.p50_ms, '< 1.5');
        target(`pop among 100,000 partitions / among 100, ${name}: PostgreSQL's CPU`, postgres(many) / postgres(few), '< 1.5');
    }
}

export async function dedup({ seconds }) {
    await onInstance({}, async (instance) => {
        for (const [name, dedupWindowSeconds] of [['on', 3600], ['off', 0]]) {
            await configure(instance, 'i-0', { dedupWindowSeconds });
            const m = await middle(() => measure(instance, { scenario: 'push', prefix: 'i', partitions: 100, seconds }), pushed);
            figures(`i: push 1, 100 partitions, dedup ${name}`, m, ['push']);
        }
    });
}

export async function payloads({ seconds }) {
    await onInstance({}, async (instance) => {
        for (const [name, payload] of [['100 B', 100], ['1 kB', 1000], ['100 kB', 100000]]) {
            figures(`j: push 1, 100 partitions, ${name}`, await measure(instance, { scenario: 'push', partitions: 100, payload, seconds }), ['push']);
        }
    });
}

export async function workers({ seconds }) {
    for (const number of [1, 2, 4]) {
        await onInstance({ workers: number }, async (instance) => {
            figures(`k: push 1, 100 partitions, workers: ${number}`, await measure(instance, { scenario: 'push', partitions: 100, seconds }), ['push']);
            figures(`k: thin cycle, workers: ${number}`, await measure(instance, { scenario: 'cycle', queues: 100, seconds }), ['delivery']);
        });
    }
}
