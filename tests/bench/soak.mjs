// A job queue and an ordered queue at a fixed rate over minutes, with checkpoints and autovacuum.
// They run at the same time. Each has its own instance, so that sizes and vacuums belong to one queue.
//
//   QUEEN_BENCH_MINUTES (10)
//   QUEEN_BENCH_RATE (300)     messages a second to each queue
import { sleep } from '../lib/wait.mjs';
import { alterSystem, onPlainInstance, parts } from './measure.mjs';
import { longPolls, queenQueue } from './queen_clients.mjs';
import { line, median, round } from './report.mjs';
import { Traffic } from './traffic.mjs';

export const SUSTAINED = { minutes: Number(process.env.QUEEN_BENCH_MINUTES || 10), rate: Number(process.env.QUEEN_BENCH_RATE || 300), consumers: 10 };

/* PostgreSQL's defaults. With those of the private cluster, the run would end before the first checkpoint. */
export const CHECKPOINTS = { checkpoint_timeout: '5min', max_wal_size: '1GB' };
const FIGURES = {
    minute: 'minute', rate: 'delivered/s', backlog: 'peak backlog', p50: 'median wait, ms', p99: '99th percentile, ms', checkpoint: 'checkpoint', vacuums: 'vacuums',
    diskMib: 'on disk, MiB', cores: 'cores', mib: 'memory, MiB', vacuumed: 'vacuumed tables',
};

/** @typedef {import('../lib/instance.mjs').Instance} Instance
 * @typedef {Record<keyof FIGURES, any>} Minute */

/** Of Queen's tables and indexes. @param {Instance} instance */
export const storedBytes = async (instance) => Number(await instance.psql("select sum(pg_total_relation_size(relid)) from pg_stat_user_tables where schemaname = 'queen'"));

/** Totals so far. @param {Instance} instance */
async function state(instance) {
    const ms = performance.now(), all = Object.values(parts(instance)), log = instance.log('postgres');
    return {
        ms,
        cpu: all.reduce((n, part) => n + part.cpu, 0),
        mib: all.reduce((n, part) => n + part.mib, 0),
        checkpointsBegun: log.split('checkpoint starting').length - 1,
        checkpointsEnded: log.split('checkpoint complete').length - 1,
        vacuumed: [...log.matchAll(/vacuum of table "\w+\.queen\.(\w+)"/g)].map((match) => match[1]),
        bytes: await storedBytes(instance),
    };
}

/** Prints each minute when it ends. @param {string} queue @param {Instance} instance @param {Traffic} traffic @param {AbortSignal} signal
 * @returns {Promise<Minute[]>} */
async function watch(queue, instance, traffic, signal) {
    const began = performance.now(), minutes = [];
    let before = await state(instance);
    for (let minute = 1; minute <= SUSTAINED.minutes; minute++) {
        let backlog = 0;
        while (performance.now() < began + 60_000 * minute) {
            await sleep(50, undefined, { signal });
            backlog = Math.max(backlog, traffic.backlog);
        }
        const { count, p50, p99 } = traffic.takeWaits(), now = await state(instance);
        if (count === 0) throw new Error(`${queue}: nothing was delivered in minute ${minute}`);
        const seconds = (now.ms - before.ms) / 1000, vacuumed = now.vacuumed.slice(before.vacuumed.length);
        const figures = {
            minute, rate: round(count / seconds), backlog, p50: round(p50), p99: round(p99),
            checkpoint: now.checkpointsBegun > before.checkpointsEnded ? 'running' : 'none', vacuums: vacuumed.length, vacuumed: vacuumed.join(' '),
            diskMib: round(now.bytes / 2 ** 20), cores: round((now.cpu - before.cpu) / seconds, 2), mib: round(now.mib),
        };
        line('Minutes', ['queue', ...Object.values(FIGURES)], [queue, ...Object.keys(FIGURES).map((figure) => figures[figure])]);
        minutes.push(figures);
        before = now;
    }
    return minutes;
}

/** @param {string} queue @param {Instance} instance @param {Record<string, unknown>} options @param {AbortSignal} signal */
async function runQueue(queue, instance, options, signal) {
    await alterSystem(instance, { ...CHECKPOINTS, log_checkpoints: 'on', log_autovacuum_min_duration: '0' });
    const traffic = new Traffic(await queenQueue([instance], queue, { client: longPolls('autopilot=true'), options }));
    const empty = await state(instance);
    const [minutes] = await traffic.withConsumers(SUSTAINED.consumers,
        () => Promise.all([watch(queue, instance, traffic, signal), traffic.send(60 * SUSTAINED.minutes * SUSTAINED.rate, SUSTAINED.rate)]));
    const { bytes } = await state(instance), of = (/** @type {keyof FIGURES} */ figure) => minutes.map((minute) => minute[figure]);
    line('Sustained', ['queue', 'messages', 'delivered/s, slowest minute', FIGURES.p50, FIGURES.p99, FIGURES.diskMib, 'bytes per message'],
        [queue, traffic.sent, Math.min(...of('rate')), round(median(of('p50'))), round(median(of('p99'))), round(bytes / 2 ** 20), round((bytes - empty.bytes) / traffic.sent)]);
    const worst = minutes.reduce((a, b) => (b.p99 > a.p99 ? b : a));
    line('Worst minute', ['queue', ...Object.values(FIGURES)], [queue, ...Object.keys(FIGURES).map((figure) => worst[figure])]);
}

export const sustained = () => onPlainInstance({ workers: '' }, (first) => onPlainInstance({ workers: '' }, (second) => {
    const end = new AbortController();
    return Promise.all([runQueue('jobs', first, { profile: 'jobs' }, end.signal), runQueue('ordered', second, {}, end.signal)]).finally(() => end.abort());
}));
