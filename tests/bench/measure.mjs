// One measured run: the load generator, the processor time of each part, what PostgreSQL wrote.
import { spawn } from 'node:child_process';
import path from 'node:path';
import { checkout, startInstance } from '../lib/instance.mjs';
import { checkCommits } from './disk/delay.mjs';
import { usage } from './usage.mjs';
import { sleep } from '../lib/wait.mjs';

export const buildDirectory = path.resolve(process.env.QUEEN_BUILD_DIR || path.join(checkout, 'build'));
export const loadgen = path.join(buildDirectory, 'bin', 'loadgen');

/* {nginx, worker, flusher, keeper, postgres}: {cpu, mib} of each part. */
export function parts(...instances) {
    const pids = instances.map((instance) => instance.pids());
    const kinds = { nginx: 'nginx', worker: 'worker', flusher: 'flusher', keeper: 'keeper', postgres: 'postmaster' };
    return Object.fromEntries(Object.entries(kinds).map(([name, kind]) => [name, usage(pids.flatMap((host) => host[kind]))]));
}

/* Commits are counted by transaction ids, and WAL by its position: the statistics views learn of a
 * session's work up to ten seconds late. A commit that wrote nothing is in neither. */
async function database(instance) {
    return JSON.parse(await instance.psql(
        `select json_build_object('xid', pg_snapshot_xmax(pg_current_snapshot())::text::bigint, 'walBytes', pg_current_wal_insert_lsn() - '0/0',
            'diskBytes', (select sum(pg_total_relation_size(oid)) from pg_class where relnamespace = 'queen'::regnamespace and relkind = 'r'),
            'statements', (select sum(calls) from pg_stat_statements),
            'stored', (select coalesce(sum(last_offset + 1), 0) from queen.log_partitions),
            'consumed', (select coalesce(sum(committed + 1), 0) from queen.log_consumers))`));
}

/* Subtransactions have ids of their own, but share the time of their commit. */
async function commitsBetween(instance, from, to) {
    return Number(await instance.psql(`select count(distinct pg_xact_commit_timestamp(x::text::xid)) from generate_series(${from}, ${to - 1}) x`));
}

export async function counters(instance) {
    return JSON.parse(await instance.queenctl('status', '--json')).counters;
}

/* PostgreSQL counts its statements. modules: what it loads besides. start: the startInstance() of another checkout. */
async function startMeasured({ modules = [], start = startInstance, ...options }) {
    const instance = await start({ defaultPause: true, ...options });
    try {
        await instance.psql(`alter system set shared_preload_libraries = ${['pg_stat_statements', ...modules]}`);
        await instance.psql('alter system set max_connections = 200'); // the baselines have clients of their own
        await instance.psql('alter system set track_commit_timestamp = on');
        await instance.down();
        await instance.up();
        await instance.psql('create extension pg_stat_statements');
    } catch (error) {
        await instance.stop();
        throw error;
    }
    return instance;
}

const stops = new Set(); // of the running instances
const interrupted = () => Promise.allSettled([...stops].map((stop) => stop())).then(() => process.exit(1));

async function using(started, body) {
    let stopped;
    const stop = () => (stopped ??= started.then((instance) => instance.stop()));
    if (stops.add(stop).size === 1) process.once('SIGINT', interrupted).once('SIGTERM', interrupted);
    try {
        await checkCommits(await started);
        return await body(await started);
    } finally {
        await stop().finally(() => stops.delete(stop));
        if (stops.size === 0) process.off('SIGINT', interrupted).off('SIGTERM', interrupted);
    }
}

/* Resolves to what body(instance) does with an instance of its own, which is removed also when this
 * program is interrupted. */
export const onInstance = (options, body) => using(startMeasured({ workers: '', ...options }), body);

/* The same with several instances, which start and stop side by side. */
export async function onInstances(optionsOfEach, body) {
    const starts = optionsOfEach.map(() => Promise.withResolvers());
    const result = Promise.all(starts.map(({ promise }) => promise)).then((instances) => body(...instances));
    const lives = optionsOfEach.map((options, i) => onInstance(options, (instance) => {
        starts[i].resolve(instance);
        return result;
    }).catch((error) => {
        starts[i].reject(error);
        throw error;
    }));
    await Promise.allSettled([result, ...lives]);
    await Promise.all(lives);
    return result;
}

/* As onInstance(), without the counting of statements, so not for measure(), except as its second host. */
export const onPlainInstance = ({ start = startInstance, ...options }, body) => using(start({ defaultPause: true, ...options }), body);

/* Creates the partitions that the load generator pushes to, in each of its queues. */
export function provision(instance, { prefix, queues = 1, partitions }) {
    return instance.psql(`select queen.log_provision_v1(array_agg('${prefix}-' || q), array_agg('p' || p))
        from generate_series(0, ${queues - 1}) q, generate_series(0, ${partitions - 1}) p`);
}

/** Changes settings of the running PostgreSQL.
 * @param {import('../lib/instance.mjs').Instance} instance @param {Record<string, string>} settings */
export async function alterSystem(instance, settings) {
    for (const [name, value] of Object.entries(settings)) await instance.psql(`alter system set ${name} = '${value}'`);
    await instance.psql('select pg_reload_conf()');
}

/** The seconds of a run that costs little. Autovacuum and Queen's metrics come once a minute, so a shorter run has all or none of their cost. */
export const WHOLE_MINUTE = Number(process.env.QUEEN_BENCH_SECONDS || 60);

export async function configure(instance, queue, options) {
    const response = await fetch(`${instance.url}/api/v1/configure`, { method: 'POST', body: JSON.stringify({ queue, options }) });
    if (!response.ok) throw new Error(`configure ${queue}: ${response.status} ${await response.text()}`);
}

/* The load generator's report: a line a step, the last one about the generator itself. */
function parse(lines) {
    const report = {};
    for (const line of lines) {
        const [name, ...pairs] = line.split(' ');
        report[name] = Object.fromEntries(pairs.map((p) => [p.split('=')[0], Number(p.split('=')[1])]));
    }
    return report;
}

/* Runs the load generator; resolves to its last report. reported(report) is called for each. */
export function generate(args, reported = () => {}) {
    return new Promise((resolve, reject) => {
        const child = spawn(loadgen, args.map(String), { stdio: ['ignore', 'pipe', 'inherit'] });
        let report = null;
        let out = '';
        child.stdout.on('data', (part) => {
            out += part;
            for (let end; (end = /^loadgen .*\n/m.exec(out)); ) {
                const size = end.index + end[0].length;
                reported((report = parse(out.slice(0, size).trim().split('\n'))));
                out = out.slice(size);
            }
        });
        child.on('error', reject);
        child.on('close', (code) => (code === 0 ? resolve(report) : reject(new Error(`loadgen ended with ${code}`))));
    });
}

export const asArguments = (options) => Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);

/* The generator waits for the answer to each write, so its count of messages must be PostgreSQL's. */
function compare(what, counted, stored) {
    if (stored !== counted) throw new Error(`messages ${what}: ${counted} by the load generator's count, ${stored} in PostgreSQL`);
}

/* {cpu: cores, memory: MiB at the end} of each part. */
function difference(before, after, seconds) {
    const names = Object.keys(after);
    return {
        cpu: Object.fromEntries(names.map((name) => [name, (after[name].cpu - before[name].cpu) / seconds])),
        memory: Object.fromEntries(names.map((name) => [name, after[name].mib])),
    };
}

/* What the parts use while nothing is asked of them: {cores, mib of nginx and workers}. */
export async function idle(instance, seconds) {
    const before = parts(instance);
    await sleep(seconds * 1000);
    const { cpu, memory } = difference(before, parts(instance), seconds);
    return { cores: Object.values(cpu).reduce((a, b) => a + b), mib: memory.nginx + memory.worker };
}

/* Runs the load generator with the options and returns its figures with the differences of processor
 * time, of what PostgreSQL did and of the product's counters over the whole run. A run with errors
 * is no measurement: it throws. second: another host on the same database. */
export async function measure(instance, options, second) {
    const hosts = second ? [instance, second] : [instance];
    const before = { db: await database(instance), counters: await Promise.all(hosts.map(counters)), parts: parts(...hosts) };
    const started = process.hrtime.bigint();
    const load = await generate(asArguments({ port: instance.port, 'second-port': hosts.at(-1).port, ...options }));
    const seconds = Number(process.hrtime.bigint() - started) / 1e9;
    if (load.loadgen.errors > 0) throw new Error(`${load.loadgen.errors} requests failed under --scenario ${options.scenario}`);
    const after = { parts: parts(...hosts), db: await database(instance), counters: await Promise.all(hosts.map(counters)) };
    const db = (name) => after.db[name] - before.db[name];
    const count = (name) => hosts.reduce((sum, _, i) => sum + after.counters[i][name] - before.counters[i][name], 0);
    compare('pushed', load.loadgen.pushed, db('stored'));
    compare('acknowledged', load.loadgen.acked, db('consumed'));
    return {
        load,
        seconds,
        ...difference(before.parts, after.parts, seconds),
        commits: await commitsBetween(instance, before.db.xid, after.db.xid),
        walBytes: db('walBytes'),
        diskBytes: db('diskBytes'),
        statements: db('statements'),
        count,
        rowsPerCommit: count('flusher_rows') / Math.max(1, count('flusher_commits')),
    };
}

/* The one in the middle of three runs, by rate(run). */
function inMiddle(runs, rate) {
    runs.sort((a, b) => rate(a) - rate(b));
    return runs[1];
}

/* Runs it three times and resolves to the run in the middle. */
export const middle = async (run, rate) => inMiddle([await run(), await run(), await run()], rate);

/* Runs two {run, rate} in turn, three times each: a machine changes its pace from one minute to the next,
 * and neighbours share it. Resolves to each one's run in the middle, and the middle one of the ratios a / b. */
export async function inTurn(a, b) {
    const runs = [];
    for (let i = 0; i < 3; i++) runs.push([await a.run(), await b.run()]);
    const ratios = runs.map((pair) => a.rate(pair[0]) / b.rate(pair[1])).sort((x, y) => x - y);
    return [inMiddle(runs.map((pair) => pair[0]), a.rate), inMiddle(runs.map((pair) => pair[1]), b.rate), ratios[1]];
}

export function describe(m) {
    const steps = ['push', 'pop', 'ack', 'delivery'].filter((s) => m.load[s]);
    const figures = steps.map((s) => `${s} ${m.load[s].ops_per_s}/s (${m.load[s].msgs_per_s} msg/s) p50 ${m.load[s].p50_ms} ms p99 ${m.load[s].p99_ms} ms`);
    const cores = Object.entries(m.cpu).map(([k, v]) => `${k} ${v.toFixed(2)}`);
    return `${figures.join(', ')}; rows_per_commit ${m.rowsPerCommit.toFixed(1)}; cores: ${cores.join(' ')} loadgen ${m.load.loadgen.cpu_share}`;
}
