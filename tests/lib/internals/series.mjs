// The stored time series.
import { earlier } from './partitions.mjs';
import { literal } from './sql.mjs';

/* The keeper writes time series once a minute. This writes one point for every queue now. */
export const addSeriesPoints = (instance) => instance.psql(`
    delete from queen.queue_metrics_minute; delete from queen.retention_history; delete from queen.parked_minute;
    insert into queen.queue_metrics_minute (minute, queue_id, seconds, pushed, consumed, pending, partitions)
    select date_trunc('minute', now()) - interval '20 minutes', id, 60, 7, 7, 0, 1 from queen.queues;
    insert into queen.parked_minute (minute, host, worker, polls)
    select date_trunc('minute', now()) - interval '20 minutes', 'host', 1, jsonb_object_agg(id, 7) from queen.queues;
    insert into queen.retention_history (queue_id, retention_type, segments, messages) select id, 'retention', 1, 7 from queen.queues`);

export const ageBacklog = (instance, interval) =>
    instance.psql(`update queen.backlog_minutes set ${earlier(interval, 'minute')}; update queen.backlog_changes set ${earlier(interval, 'minute')}`);

export const hasRolledUp = async (instance) => await instance.psql('select count(*) from queen.metrics_last') === '1';
/* The last report of a host with another name, from just before this instance and its own PostgreSQL started. */
export const addKilledPredecessor = (instance) => instance.psql(`insert into queen.metrics_last (host, instance, counters, taken_at, queue_defaults)
    values ('killed', '/run', '{}', pg_postmaster_start_time(), '{}')`);
/* A statement for hold() that keeps the running hosts from showing themselves to a new one. */
export const SILENCE_HOSTS = 'select from queen.metrics_last for update';
export const purgeSeries = (instance, days) => instance.psql(`select queen.metrics_purge_v1(${days}, 100)`);

/* As a worker reports its waiting polls. The queues' stored names and the counts are aligned. */
export const reportParked = (instance, host, worker, queues, counts) =>
    instance.psql(`select queen.parked_add_v1(${literal(host)}, ${worker}, array[${queues.map(literal)}], array[${counts}],
        array[${queues.map(() => "'g'")}], array[${queues.map(() => false)}])`);
/* The number of workers whose newest report has waiting polls, however old it is. */
export const workersWithParked = async (instance) => Number(await instance.psql(`select count(*)
    from (select distinct on (host, worker) latest from queen.parked_minute order by host, worker, minute desc) as newest where latest <> '{}'`));
export const ageParked = (instance, host, interval) => instance.psql(`update queen.parked_minute set ${earlier(interval, 'minute')} where host = ${literal(host)}`);
