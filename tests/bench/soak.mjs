// A mixed load over minutes, with retention: what grows although the load stays the same?
import { asArguments, configure, generate, onInstance, parts } from './measure.mjs';
import { line, median, note, round } from './report.mjs';

/* Short, so that the log has its full size after the first minute. */
const retention = { retentionEnabled: true, retentionSeconds: 30, completedRetentionSeconds: 10, dedupWindowSeconds: 60 };
const loads = {
    thin: { queues: 100, connections: 50, rate: 500 },
    batch: { queues: 10, partitions: 10, connections: 10, messages: 100, payload: 1000, rate: 5000 },
};
const tables = ['log_segments', 'log_txns', 'log_partitions', 'log_consumers'];

note('Mixed run', `thin: ${loads.thin.rate} single messages a second through ${loads.thin.queues} queues; batch: ${loads.batch.rate} messages of ${loads.batch.payload} B a second, ${loads.batch.messages} a push, through
${loads.batch.queues} queues. Retention deletes what was consumed ${retention.completedRetentionSeconds} s ago. Sizes are with indexes and TOAST. log_txns grows for the first 15 minutes: the hashes of
transaction ids are kept that long at least. PostgreSQL's first checkpoint begins in the fifth minute, after 1 GB of WAL.`);

/* Everything but latency, as it is now; cpu: processor seconds so far. */
async function state(instance) {
    const now = parts(instance);
    const figures = { cpu: Object.values(now).reduce((n, part) => n + part.cpu, 0) };
    for (const [name, { mib }] of Object.entries(now)) figures[`${name}, MiB`] = round(mib);
    const stored = JSON.parse(await instance.psql(`select json_object_agg(relname, json_build_object('size', pg_total_relation_size(relid) / 1048576.0, 'dead', n_dead_tup))
        from pg_stat_user_tables where schemaname = 'queen'`));
    for (const name of tables) figures[`${name}, MiB`] = round(stored[name].size);
    for (const name of tables) figures[`${name}, dead rows`] = stored[name].dead;
    return figures;
}

/* The median of the last third of the minutes / that of the first; nothing where that was 0. */
function drift(values) {
    const third = Math.ceil(values.length / 3);
    const first = median(values.slice(0, third));
    return first > 0 ? round(median(values.slice(-third)) / first) : '';
}

function report(reports, states) {
    const header = ['what, minute by minute', ...reports.thin.map((_, i) => i + 1), 'last third / first'];
    const row = (name, values) => line('Mixed run', header, [name, ...values, drift(values)]);
    for (const [name, minutes] of Object.entries(reports)) {
        row(`${name}, msg/s`, minutes.map((m) => m.delivery.msgs_per_s));
        for (const quantile of ['p50', 'p99', 'p999']) row(`${name}, ${quantile} from push to delivery, ms`, minutes.map((m) => m.delivery[`${quantile}_ms`]));
    }
    row('all parts, cores', states.slice(1).map((s, i) => round((s.cpu - states[i].cpu) / 60)));
    for (const name of Object.keys(states[0]).slice(1)) row(name, states.slice(1).map((s) => s[name]));
}

export async function mixed({ minutes }) {
    const reports = { thin: [], batch: [] };
    await onInstance({}, async (instance) => {
        for (const [prefix, { queues }] of Object.entries(loads)) {
            for (let q = 0; q < queues; q++) await configure(instance, `${prefix}-${q}`, retention);
        }
        const states = [state(instance)];
        await Promise.all(Object.entries(loads).map(([prefix, options]) =>
            generate(asArguments({ port: instance.port, scenario: 'cycle', prefix, ...options, seconds: 60, windows: minutes }), (minute) => {
                reports[prefix].push(minute);
                if (prefix === 'thin') states.push(state(instance));
            })));
        report(reports, await Promise.all(states));
    });
    for (const [name, list] of Object.entries(reports)) {
        const { errors } = list.at(-1).loadgen;
        if (errors > 0) throw new Error(`mixed run, ${name}: ${errors} errors`);
    }
}
