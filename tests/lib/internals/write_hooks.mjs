// Code of a test that runs inside the broker's statements.
import { partitionsOf } from './partitions.mjs';
import { literal } from './sql.mjs';

const write = (table, condition = 'true', event = 'insert') => ({ table, condition, event });

/* The writes that beforeWrites() can precede. */
export const WRITES = {
    segment: write('log_segments'),
    segmentOfOne: write('log_segments', 'new.end_offset = new.base_offset'),
    segmentOfSeveral: (queue) => write('log_segments', `new.end_offset > new.base_offset and new.partition_id in ${partitionsOf(queue)}`),
    lease: write('log_consumers', 'new.worker_id is not null', 'update'),
    cursor: (queue) => write('log_consumers', `new.partition_id in ${partitionsOf(queue)}`, 'update'),
    jobChange: (queue) => write('log_jobs', `new.partition_id in ${partitionsOf(queue)}`, 'update'),
    jobRemoval: (queue) => write('log_jobs', `old.partition_id in ${partitionsOf(queue)}`, 'delete'),
    letter: (queue) => write('log_dlq', `new.partition_id in ${partitionsOf(queue)}`),
    queue: (name) => write('queues', `new.name = ${literal(name)}`),
    key: (namespace) => write('kv', `new.namespace = ${literal(namespace)}`),
    partition: (name) => write('log_partitions', `new.name = ${literal(name)}`),
    partitionCut: (name) => write('log_partitions', `new.name = ${literal(name)} and new.log_start > 0`, 'update'),
    timerRemoval: write('log_timers', 'true', 'delete'),
    letterRemoval: write('log_dlq', 'true', 'delete'),
    timer: write('log_timers'),
    schedule: write('schedules'),
    ephemeralMessage: write('ephemeral_messages'),
};

let hooks = 0;

/* Runs a PL/pgSQL statement before each of these writes, except in a connection's warm-up. Resolves to a function that ends this.
 * Each table has its own transaction, which cannot deadlock with the broker. */
export async function beforeWrites(instance, writes, statement) {
    const names = [];
    for (const { table, condition, event } of writes) {
        const name = `test_hook_${process.pid}_${hooks++}`;
        await instance.psql(`create function queen.${name}() returns trigger language plpgsql as $$ begin if (${condition}) and current_query() !~ 'warm_session_v' then ${statement}; end if; return coalesce(new, old); end $$;
            create trigger ${name} before ${event} on queen.${table} for each row execute function queen.${name}()`);
        names.push(name);
    }
    return async () => {
        for (const name of names) await instance.psql(`drop function queen.${name} cascade`);
    };
}

/* Resolves to a function that tells how many segments links have read since. log_segment_size_v1 runs once for each. */
export async function watchLinkReads(instance) {
    await instance.psql(`create sequence public.segments_read; alter function queen.log_segment_size_v1 rename to real_size;
        create function queen.log_segment_size_v1(b bytea) returns bigint language sql as
        $$ select queen.real_size(b) + case when current_query() like '%link_sources%' then 0 * nextval('public.segments_read') else 0 end $$`);
    return async () => Number(await instance.psql('select last_value * is_called::int from public.segments_read'));
}

/* Resolves to a function that tells how many partitions of the queue have been leased since. */
export async function watchLeases(instance, queue) {
    await instance.psql('create sequence public.leases');
    await beforeWrites(instance, [write('log_consumers', `new.worker_id is not null and new.partition_id in ${partitionsOf(queue)}`, 'update')], "perform nextval('public.leases')");
    return async () => Number(await instance.psql('select last_value * is_called::int from public.leases'));
}

/* Resolves to a function that gives the offsets to which cursors have moved since, in ascending order. */
export async function watchCursorMoves(instance) {
    await instance.psql('create table public.moves (committed bigint)');
    await beforeWrites(instance, [write('log_consumers', 'new.committed <> old.committed', 'update')], 'insert into public.moves values (new.committed)');
    return async () => JSON.parse(await instance.psql("select coalesce(json_agg(committed order by committed), '[]') from public.moves"));
}
