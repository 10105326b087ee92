-- push_repeats_settle_v1: of the delayed pushes that this transaction has set and whose ids the log
-- has, keeps the postponements (README.md) and deletes the others.
--
-- Parameters: p_queues, p_partitions, p_hashes  the fields of queen.segments
--             p_probes  its rows for the probes with duplicates
--             p_overdue  messages whose time was in the future at their push, and may have come
--                 since
--             p_held     messages whose original a consumer held at their push (outbox_add_v1)
-- Returns:    a row for each such timer: its segment and item, and the place of the message that it
--             repeats.
--             fired: only a live lease on that message makes a postponement.
--             postponers: as of push_postponers_v1; none = the timer was deleted.
-- Tables:     log_timers (update, delete), those of flow_jobs_retract_v1,
--             push_receipt_v1, push_fired_offset_v1 and push_postponers_v1
-- Locks:      the caller holds the timers
create or replace function queen.push_repeats_settle_v1(
    p_queues text[],
    p_partitions text[],
    p_hashes bytea[],
    p_probes queen.push_result[],
    p_overdue uuid[] default '{}',
    p_held uuid[] default '{}'
)
returns table (
    segment int,
    item int,
    message_id uuid,
    partition_id uuid,
    "offset" bigint,
    fired boolean,
    postponers text[]
)
language plpgsql strict
as $$
#variable_conflict use_column
declare
    c_now constant timestamptz := clock_timestamp();
begin
    return query
    with repeats as materialized (
        select m.ordinal,
               m.dup_index[w.item + 1] as item,
               t.message_id, m.partition_id, o.off, t.place,
               o.fired,
               case
                   when t.deliver_at > now() or t.message_id in (select unnest(p_overdue))
                       then queen.push_postponers_v1(
                           m.partition_id, o.off, o.fired,
                           r.undelayed_hash is not null and t.message_id <> all (p_held))
                   else '{}'
               end as postponers
        -- The concatenation reads a long value once and not once for each hash.
        from (
            select x.*, p_hashes[x.ordinal] || ''::bytea as hashes
            from unnest(p_probes) as x
            offset 0
        ) as m
        cross join lateral queen.log_timers_waiting_v1(
            p_queues[m.ordinal], p_partitions[m.ordinal],
            (
                select string_agg(substring(m.hashes from 16 * d.i + 1 for 16), '')
                from unnest(m.dup_index) as d (i)
            )) as w
        cross join lateral (
            select x.ctid as place, x.message_id, x.deliver_at, x.hash, x.push_digest
            from queen.log_timers x
            where x.queue = p_queues[m.ordinal] collate "C"
              and x.timer_key = w.timer_key collate "C"
            limit 1
        ) as t
        left join lateral queen.push_receipt_v1(p_queues[m.ordinal], t.push_digest, c_now) as r
            on r.in_window
        cross join lateral (
            select coalesce(
                       queen.push_fired_offset_v1(m.partition_id, t.hash, r.fired_at),
                       m.dup_offset[w.item + 1]),
                   r.by_producer is true and t.message_id <> all (p_held)
            offset 0
        ) as o (off, fired)
        where w.created_at = now()
    ), kept as (
        update queen.log_timers t
        set postpones = true
        where t.ctid = any (array(select r.place from repeats r where r.postponers <> '{}'))
    ), dropped as (
        delete from queen.log_timers t
        where t.ctid = any (array(select r.place from repeats r where r.postponers = '{}'))
        returning t.message_id, t.in_flow
    )
    select r.ordinal, r.item, r.message_id, r.partition_id, r.off, r.fired, r.postponers
    from repeats r,
         queen.flow_jobs_retract_v1(
             (select array_agg(d.message_id) from dropped d where d.in_flow));
end
$$;
