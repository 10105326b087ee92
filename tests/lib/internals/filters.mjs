// The hidden queues of filtered groups.
import { literal } from './sql.mjs';

const hiddenOf = (queue) => `(select id from queen.queues where filter_of is not null and queen.name_plain_v1(name) = ${literal(queue)})`;
const segmentsOf = (queue) => `queen.log_segments where partition_id in (select id from queen.log_catalog where queue_id in ${hiddenOf(queue)})`;

export const hiddenQueues = async (instance, queue) => Number(await instance.psql(`select count(*) from ${hiddenOf(queue)} as hidden`));

export const storedCopies = async (instance, queue) =>
    Number(await instance.psql(`select coalesce(sum(end_offset - base_offset + 1), 0) from ${segmentsOf(queue)}`));

export const copiesContain = async (instance, queue, text) =>
    await instance.psql(`select exists (select from ${segmentsOf(queue)} and position(convert_to(${literal(text)}, 'UTF8') in blob) > 0)`) === 't';

/** One step of retention in each partition of the queue, as if all its messages were old enough. rule: 'age' or 'completed'. */
export const cutMessages = (instance, queue, rule) => instance.psql(`
    select from queen.queues, queen.log_catalog catalog, queen.age_limits_turn_v1(true),
        queen.log_retention_cut_v1(catalog.id, ${rule === 'age' ? "'infinity', null" : "null, 'infinity'"}, 1000)
    where queues.name = ${literal(queue)} and catalog.queue_id = queues.id`);

/** The database's part of a scrape, with the backlog as it is now. */
export const freshMetrics = (instance) => instance.psql(`
    insert into queen.stats (topic, value, measured_at) values ('backlog', queen.metrics_backlog_v1(1000, 1000), now())
    on conflict (topic) do update set value = excluded.value;
    select queen.metrics_prometheus_v1()`);
