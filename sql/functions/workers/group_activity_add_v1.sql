-- group_activity_add_v1: records the last pops and acks that one worker has answered.
--
-- Parameters: aligned. p_queues names the queue of a pop, and p_partitions the partition of an
--             ack; the other is NULL. p_ages_ms says how long ago it was answered.
-- Algorithm:  a group that does not exist gets no row. The commit waits for neither the disk nor a
--             standby.
-- Tables:     group_activity (insert, update), queues, log_catalog, log_groups (read)
-- Locks:      the group_activity rows, by key
create or replace function queen.group_activity_add_v1(
    p_groups text[], p_queues text[], p_partitions uuid[], p_ages_ms bigint[]
)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    set local synchronous_commit = off;
    insert into queen.group_activity as known (group_id, popped_at, acked_at, job_acked_at)
    select reader.id,
           max(answered.at) filter (where note.queue is not null),
           max(answered.at) filter (where note.partition_id is not null),
           max(answered.at) filter (where queen.job_partition_is_v1(note.partition_id))
    from unnest(p_groups, p_queues, p_partitions, p_ages_ms)
        as note (consumer_group, queue, partition_id, age_ms)
    cross join lateral (
        select statement_timestamp() - note.age_ms * interval '1 millisecond' as at
    ) as answered
    cross join lateral queen.log_group_v1(
        coalesce(
            (select queues.id from queen.queues where queues.name = note.queue),
            (select catalog.queue_id from queen.log_catalog_v1(note.partition_id) as catalog)),
        note.consumer_group) as reader
    group by reader.id
    order by reader.id
    on conflict (group_id)
    do update
    set popped_at = greatest(known.popped_at, excluded.popped_at),
        acked_at = greatest(known.acked_at, excluded.acked_at),
        job_acked_at = greatest(known.job_acked_at, excluded.job_acked_at);
end
$$;
