-- queue_timers_v1: a page of a queue's timers and waiting retries, in byte order of their keys.
--
-- Parameters: p_key    only this one; '' = all
--             p_after  exclusive; '' = from the first
--             p_retries  false leaves them out
-- Returns:    frame  the message's place in blob. For a retry, txn and message_id are NULL, because
--                 only that frame has them.
--             blob costs a retry a look-up, and only when it is asked for.
-- Tables:     log_timers, log_catalog, log_segments, those of retry_timers_v1 (read)
-- Locks:      none
create or replace function queen.queue_timers_v1(
    p_queue text, p_key text, p_after text, p_limit int, p_retries boolean default true
)
returns table (
    timer_key text,
    partition text,
    deliver_at timestamptz,
    txn bytea,
    message_id uuid,
    attempts int,
    last_error text,
    created_at timestamptz,
    updated_at timestamptz,
    blob bytea,
    frame int
)
language sql stable
as $$
    (
        select t.timer_key, t.partition, t.deliver_at, t.txn, t.message_id, t.attempts,
               t.last_error, t.created_at, t.updated_at, t.blob, 0
        from (
            select x.*
            from queen.timers_by_key_v1(p_queue, p_after) as x
            where p_key = ''
            union all
            select x.*
            from queen.log_timers x
            where p_key <> ''
              and x.queue = p_queue
              and x.timer_key = p_key
              and not queen.timer_is_held_v1(x.visible_at, x.deliver_at)
        ) as t
        where t.timer_key > p_after
        limit p_limit
    )
    union all
    select r.timer_key collate "C",
           (select queen.partition_label_v1(k.name) from queen.log_catalog_v1(r.partition_id) as k),
           r.due_at, null, null, r.attempts, r.last_error, s.since, s.since,
           coalesce(
               r.blob,
               (
                   select x.blob
                   from queen.log_segments_at_v1(array[r.partition_id], array[r."offset"]) as x
               ),
               ''),
           case
               when r.blob is null
                   then (
                       select r."offset" - h.base_offset
                       from queen.log_head_v1(r.partition_id, r."offset") as h
                   )::int
               else 0
           end
    from (
        select x.timer_key, (x.job).*
        from queen.retry_timers_v1(p_queue, p_key) as x
        where p_retries and x.timer_key collate "C" > p_after
        order by x.timer_key collate "C"
        limit p_limit
    ) as r
    cross join lateral (select coalesce(r.ended_at, r.copied_at, r.due_at) as since) as s
    order by 1
    limit p_limit;
$$;
