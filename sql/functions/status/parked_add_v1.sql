-- parked_add_v1: records a count of one worker's long polls.
--
-- Parameters: p_worker  its process id
--             p_queues, p_polls  aligned; a queue may occur several times. Empty once the last poll
--                 has left.
--             p_groups, p_by_labels  aligned with them. Polls by namespace or task count for their
--                 group, and not for the queue. Those of a hidden queue count for its source.
-- Algorithm:  a minute keeps the latest count, and each queue's highest. The row is written only
--             when the count changes, and the commit waits for neither the disk nor a standby.
-- Tables:     parked_minute (insert, update), queues (read)
-- Locks:      the parked_minute row
create or replace function queen.parked_add_v1(
    p_host text,
    p_worker int,
    p_queues text[],
    p_polls int[],
    p_groups text[],
    p_by_labels boolean[]
)
returns void
language plpgsql
as $$
declare
    c_minute constant timestamptz := date_trunc('minute', clock_timestamp());
    v_known queen.parked_minute;
begin
    set local synchronous_commit = off;
    select *
    into v_known
    from queen.parked_minute m
    where (m.minute, m.host, m.worker) = (c_minute, p_host, p_worker);
    with waiting as materialized (
        select queue.id as queue_id, queue.shown_id, entry.consumer_group, entry.polls,
               entry.by_labels
        from unnest(p_queues, p_polls, p_groups, p_by_labels)
            as entry (queue, polls, consumer_group, by_labels)
        cross join lateral (
            select queues.id, coalesce(queues.filter_of, queues.id) as shown_id
            from queen.queues
            where queues.name = entry.queue
            limit 1
        ) as queue
    ),
    by_queue as (
        select waiting.shown_id as id, sum(waiting.polls) as polls
        from waiting
        where not waiting.by_labels
        group by waiting.shown_id
    ),
    by_group as (
        select queen.parked_group_key_v1(waiting.queue_id, waiting.consumer_group) as key,
               sum(waiting.polls) as polls
        from waiting
        group by 1
    )
    insert into queen.parked_minute as m (minute, host, worker, polls, latest, latest_by_group)
    select c_minute, p_host, p_worker, counted.risen, counted.latest, counted.latest_by_group
    from (
        select coalesce(
                   jsonb_object_agg(by_queue.id, by_queue.polls)
                       filter (
                           where by_queue.polls
                               > coalesce((v_known.polls -> by_queue.id::text)::int, 0)),
                   '{}') as risen,
               coalesce(jsonb_object_agg(by_queue.id, by_queue.polls), '{}') as latest,
               (
                   select jsonb_object_agg(by_group.key, by_group.polls) from by_group
               ) as latest_by_group
        from by_queue
    ) as counted
    where (counted.latest, counted.latest_by_group)
        is distinct from (v_known.latest, v_known.latest_by_group)
    on conflict (minute, host, worker)
    do update
    set polls = m.polls || excluded.polls,
        latest = excluded.latest,
        latest_by_group = excluded.latest_by_group;
end
$$;
