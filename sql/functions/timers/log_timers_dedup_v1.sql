-- log_timers_dedup_v1: deletes the timers of delayed pushes that this transaction has set, if the log has their ids.
--
-- Parameters: as log_push_multi_v1; every segment is a probe
-- Returns:    the rows of log_push_multi_v1; dropped: the message ids of the segment's deleted timers
-- Tables:     log_timers (delete), those of queues_take_delays_v1 and log_push_multi_v1
-- Locks, in order: those of queues_take_delays_v1, those of log_push_multi_v1. The caller holds the timers.
create or replace function queen.log_timers_dedup_v1(
    p_queues text[], p_partitions text[], p_counts int[], p_hashes bytea[], p_verified bigint[], p_blobs bytea[],
    p_request_id uuid, p_verified_from bigint[], p_verified_ids uuid[], p_verified_at timestamptz[],
    p_unverified_at timestamptz[], p_suspect_segments int[], p_suspect_items int[], p_suspect_counts int[],
    p_suspect_offsets bigint[], p_tell int)
returns table (ordinal int, status int, partition_id uuid, base_offset bigint, created_at timestamptz,
               dup_index int[], dup_offset bigint[], accepted boolean, told bytea, unknown_at timestamptz,
               behind boolean, dropped uuid[])
language plpgsql
set enable_seqscan = off
set enable_hashjoin = off
set enable_mergejoin = off
as $$
#variable_conflict use_variable
begin
    perform queen.queues_take_delays_v1(p_queues);
    for ordinal, status, partition_id, base_offset, created_at, dup_index, dup_offset, accepted, told, unknown_at, behind in
        select * from queen.log_push_multi_v1(p_queues, p_partitions, p_counts, p_hashes, p_verified, p_blobs, p_request_id,
                                              false, p_verified_from, p_verified_ids, p_verified_at, p_unverified_at,
                                              p_suspect_segments, p_suspect_items, p_suspect_counts, p_suspect_offsets, p_tell)
    loop
        dropped := null;
        if dup_index is not null then
            with gone as (
                delete from queen.log_timers t
                where t.queue = p_queues[ordinal] collate "C" and t.timer_key = any (array(
                    select w.timer_key collate "C"
                    from queen.log_timers_waiting_v1(p_queues[ordinal], p_partitions[ordinal], (
                        select string_agg(substring(p_hashes[ordinal] from 16 * d.i + 1 for 16), '') from unnest(dup_index) as d (i))) as w
                    where w.created_at = now()))
                returning t.message_id
            )
            select array_agg(g.message_id) into dropped from gone g;
        end if;
        return next;
    end loop;
end
$$;
