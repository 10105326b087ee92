-- timers_unowned_v1: of the named timers, the first that have no owner. Only a worker can read the
-- producer in their messages.
--
-- Parameters: p_queues, p_keys  aligned; p_known_ids  messages to leave out
-- Returns:    about 16 MiB, in the order in which log_timers_apply_v1 meets them
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_unowned_v1(
    p_queues text[], p_keys text[], p_known_ids uuid[]
)
returns table (message_id uuid, blob bytea)
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select listed.message_id, listed.blob
    from (
        select timer.message_id, timer.blob,
               sum(length(timer.blob)) over (order by timer.queue, timer.timer_key)
                   - length(timer.blob) as bytes_before
        from unnest(p_queues, p_keys) as named (queue, key)
        cross join lateral (
            select *
            from queen.log_timers stored
            where stored.queue = named.queue collate "C"
              and stored.timer_key = named.key collate "C"
            limit 1
        ) as timer
        where timer.owner is null and timer.message_id <> all (p_known_ids)
    ) as listed
    where listed.bytes_before < 16 << 20;
$$;
