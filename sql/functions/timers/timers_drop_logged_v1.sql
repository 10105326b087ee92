-- timers_drop_logged_v1: deletes the timers of delayed pushes that this transaction has set, because the log has their ids.
--
-- Parameters: of a probe of log_push_multi_v1; p_duplicates  its dup_index
-- Returns:    their message ids
-- Tables:     log_timers (delete)
-- Locks:      the caller holds the timers
create or replace function queen.timers_drop_logged_v1(p_queue text, p_partition text, p_hashes bytea, p_duplicates int[])
returns uuid[]
language sql strict
as $$
    with gone as (
        delete from queen.log_timers t
        where t.queue = p_queue collate "C" and t.timer_key = any (array(
            select w.timer_key collate "C"
            from queen.log_timers_waiting_v1(p_queue, p_partition, (
                select string_agg(substring(p_hashes from 16 * d.i + 1 for 16), '') from unnest(p_duplicates) as d (i))) as w
            where w.created_at = now()))
        returning t.message_id
    )
    select array_agg(g.message_id) from gone g;
$$;
