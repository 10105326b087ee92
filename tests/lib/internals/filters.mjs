// The hidden queues of filtered groups.
import { partitionsOf } from './partitions.mjs';
import { patchFunction } from './patches.mjs';
import { literal } from './sql.mjs';

const hiddenOf = (queue) => `(select id from queen.queues where filter_of is not null and queen.name_plain_v1(name) = ${literal(queue)})`;
const segmentsOf = (queue) => `queen.log_segments where partition_id in (select id from queen.log_catalog where queue_id in ${hiddenOf(queue)})`;

export const hiddenQueues = async (instance, queue) => Number(await instance.psql(`select count(*) from ${hiddenOf(queue)} as hidden`));

export const storedCopies = async (instance, queue) =>
    Number(await instance.psql(`select coalesce(sum(end_offset - base_offset + 1), 0) from ${segmentsOf(queue)}`));

/** The bytes of the queue's own segments, and of their copies. */
export const bytesWithCopies = async (instance, queue) => Number(await instance.psql(`
    select (select sum(octet_length(blob)) from ${segmentsOf(queue)}) + sum(octet_length(blob))
    from queen.log_segments where partition_id in ${partitionsOf(queue)}`));

export const copiesContain = async (instance, queue, text) =>
    await instance.psql(`select exists (select from ${segmentsOf(queue)} and position(convert_to(${literal(text)}, 'UTF8') in blob) > 0)`) === 't';

/** One step of retention in each partition of the queue, in the keeper's order, as if all its messages were old enough. rule: 'age' or 'completed'. */
export const cutMessages = (instance, queue, rule) => instance.psql(`
    select from queen.age_limits_turn_v1(true),
        (select catalog.id from queen.queues, queen.log_catalog catalog
         where queues.name = ${literal(queue)} and catalog.queue_id = queues.id order by catalog.id offset 0) as catalog,
        queen.log_retention_cut_v1(catalog.id, ${rule === 'age' ? "'infinity', null" : "null, 'infinity'"}, 1000)`);

/** The database's part of a scrape, with the backlog as it is now. */
export const freshMetrics = (instance) => instance.psql(`
    insert into queen.stats (topic, value, measured_at) values ('backlog', queen.metrics_backlog_v1(1000, 1000), now())
    on conflict (topic) do update set value = excluded.value;
    select queen.metrics_prometheus_v1()`);

/** The step of retention that cuts many partitions at once, as if all the queue's messages were old enough. */
export const cutTogether = (instance, queue, kind = 'retention') => instance.psql(`
    select from queen.queues, queen.log_catalog catalog, queen.age_limits_turn_v1(true),
        queen.log_retention_plain_v1(array[catalog.id], '{infinity}', null, '{${kind}}')
    where queues.name = ${literal(queue)} and catalog.queue_id = queues.id`);

/** Stops or resumes the copying for the queue's filtered groups. */
export const holdCopying = (instance, queue, held) => instance.psql(`
    update queen.queues source
    set paused_groups = (select array_agg(queen.filter_place_v1(filter_group)) from queen.queues where filter_of = source.id and ${held})
    where name = ${literal(queue)}`);

/** The texts by which an answer could give away the queue's hidden queues, or the places of their groups. */
export const hiddenNames = async (instance, queue) => JSON.parse(await instance.psql(`
    select json_agg(text) from queen.queues, unnest(array[id::text, left(name, 37), queen.filter_place_v1('')]) as text
    where id in ${hiddenOf(queue)}`));

/** Lets the finished partitions of the queue and of its hidden queues come to rest. Resolves to whether all have. */
export async function restPartitions(instance, queue) {
    const queues = `(select serving_id from queen.queues, queen.served_groups_v1(queues) where name = ${literal(queue)})`;
    return await instance.psql(`
        update queen.log_partitions set last_write_at = now() - interval '1 minute' where queue_id in ${queues};
        do 'begin perform queen.log_sweep_v1(500, 1000); end';
        select count(*) from ${queues} as q (id), queen.log_active_v1(q.id)`) === '0';
}

/** Keeps the workers from learning of filtered groups. Resolves to a function that ends this. */
export const forgetFilteredGroups = (instance) => patchFunction(instance, 'queues_filtered_v1', /where d\.digest <> p_digest/, () => 'where false');

/** What a keeper's commit and a filtered group's ack hold while they run. */
export const lockFilterSql = {
    'the partitions of the copies': (queue) => `select from queen.log_partitions where queue_id in ${hiddenOf(queue)} for no key update`,
    "the group's cursors": (queue) => `select from queen.log_consumers
        where partition_id in (select id from queen.log_catalog where queue_id in ${hiddenOf(queue)}) for update`,
};
