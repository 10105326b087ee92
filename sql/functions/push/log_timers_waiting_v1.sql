-- log_timers_waiting_v1: the delayed pushes that wait for a partition and have one of these
-- transaction ids.
--
-- Parameters: p_partition  after the option spread; NULL = any
--             p_hashes     16 bytes for each id
-- Returns:    the index of the hash, from 0, and the timer
-- Algorithm:  the ranges and their order force the index log_timers_by_id. With an equality, a plan
--             that was made on a small table reads all timers of the queue through the primary key.
--             A timer has its partition as it was sent, so one for Default may be meant too.
-- Tables:     log_timers, queues (read)
-- Locks:      none
create or replace function queen.log_timers_waiting_v1(
    p_queue text, p_partition text, p_hashes bytea
)
returns table (item int, timer_key text, message_id uuid, created_at timestamptz, digest bytea)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
#variable_conflict use_column
declare
    c_names constant text[] := case
        when p_partition like 'Default-%' or p_partition = queen.job_partition_name_v1()
            then array[p_partition, 'Default']
        when p_partition is not null then array[p_partition]
    end;
begin
    return query
    select k.i, t.timer_key collate "default", t.message_id, t.created_at, t.push_digest
    from generate_series(0, length(p_hashes) / 16 - 1) as k (i)
    cross join lateral (select substring(p_hashes from 16 * k.i + 1 for 16)) as h (hash)
    cross join lateral (
        (
            select x.*
            from queen.log_timers x
            where p_partition is null
              and x.queue = p_queue collate "C"
              and x.hash between h.hash and h.hash
              and x.push_digest is not null
            order by x.hash
        )
        union all
        select named.*
        from unnest(c_names) as sent (name)
        cross join lateral (
            select x.*
            from queen.log_timers x
            where x.queue = p_queue collate "C"
              and x.hash = h.hash
              and x.partition between sent.name and sent.name
              and x.push_digest is not null
            order by x.partition
        ) as named
    ) as t
    where p_partition is null
      or queen.spread_partition_v1(p_queue, t.partition, t.hash) = p_partition;
end
$$;
