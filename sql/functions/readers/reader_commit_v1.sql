-- reader_commit_v1: stores the copies of a claim and acks what was judged, all or nothing.
--
-- Parameters: p_segments .. p_tell  as of log_push_multi_v1; there may be no segment
--             p_group_id, p_lease  as of reader_claim_v1
--             p_partition_ids, p_ends, p_judged  aligned: a partition of the source, the last
--                 offset that was judged, and the number of messages
--             p_duplicates  matches that have no copy
--             p_counted, p_matched  messages that the current condition has judged, and its matches
--             p_condition_version  as the claim returned it. If the condition has changed since,
--                 those two do not count. NULL = they count in any case.
-- Returns:    the rows of log_push_multi_v1. If any has duplicates, nothing has changed: the keeper
--             renames or drops those, and calls again.
-- Raises:     QR001 if a lease has ended, the source was cleared, or the reader has no room or is
--             gone
-- Algorithm:  only the holder of a lease can ack, and the ack ends the lease. So however many
--             keepers have judged a message, one of them stores its copy. The keeper never repeats
--             a call whose outcome it does not know.
-- Tables:     those of queue_room_take_v1, log_push_multi_v1, reader_count_v1 and reader_ack_v1
-- Locks, in order: those of queue_room_take_v1 and log_push_multi_v1, the row of queue_sources,
--             those of reader_ack_v1. It waits at most 1 s for each.
create or replace function queen.reader_commit_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_request_id uuid,
    p_retry boolean,
    p_tell int,
    p_group_id bigint,
    p_lease text,
    p_partition_ids uuid[],
    p_ends bigint[],
    p_judged int[],
    p_duplicates bigint,
    p_counted int,
    p_matched int,
    p_condition_version int
)
returns setof queen.push_result
language plpgsql
set lock_timeout = '1s'
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
    c_queued constant int := 1;
    v_row queen.push_result;
    v_stored boolean := true;
begin
    -- 1. Store the copies.
    if cardinality(p_segments.queues) > 0 then
        if not queen.queue_room_take_v1(
                p_segments.queues, p_segments.counts,
                array_fill(1, array[cardinality(p_segments.queues)]), '{}', '{}')
        then
            raise exception 'the reader has become full' using errcode = 'QR001';
        end if;
        for v_row in
            select *
            from queen.log_push_multi_v1(p_segments, p_blobs, p_request_id, p_retry, p_tell)
        loop
            v_stored := v_stored and v_row.status = c_queued;
            return next v_row;
        end loop;
        if not v_stored then
            raise sqlstate 'QT001';
        end if;
    end if;

    -- 2. Count the batch.
    perform queen.reader_count_v1(
        p_group_id, p_condition_version, p_counted, p_matched, p_duplicates);

    -- 3. Move the place.
    perform queen.reader_ack_v1(p_group_id, p_lease, p_partition_ids, p_ends, p_judged);
exception when sqlstate 'QT001' then
    return; -- rolls back; the rows that were returned stay
end
$$;
