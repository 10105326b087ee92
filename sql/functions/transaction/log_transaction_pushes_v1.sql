-- log_transaction_pushes_v1: stores the pushes of the usual step, which need no search for
-- duplicates because each vouch reaches the end of its log, or lacks only a short gap.
--
-- Parameters: p_tell  as of log_allocate_v1
--             the others as of log_transaction_call_v3
-- Returns:    "pushes" of its outcome; or NULL, and then nothing is changed or locked. That is the
--             answer to a probe, a suspect, a condition and whatever log_allocate_v1 leaves out.
-- Algorithm:  it checks every partition before it stores the first segment, so that a miss seldom
--             writes a blob twice. It gives up on a locked one.
-- Tables:     log_partitions (read), and those of log_allocate_v1
-- Locks:      log_partitions FOR NO KEY UPDATE SKIP LOCKED. It never waits, so it needs no order.
create or replace function queen.log_transaction_pushes_v1(
    p_request_id uuid,
    p_segments queen.segments,
    p_push_blobs bytea[],
    p_pushes queen.pushes_part,
    p_tell int
)
returns jsonb
language plpgsql
as $$
declare
    c_ids constant uuid[] := p_segments.partition_ids;
    c_ends constant bigint[] := p_segments.vouch_upto;
    v_count int;
    v_widest_gap int;
    v_result jsonb;
begin
    if 0 > any (c_ends)
        or 0 = any (p_segments.counts)
        or p_segments.suspect_offsets <> '{}'
        or array_remove(p_pushes.expected_offsets, null) <> '{}'
        or array_remove(p_pushes.expected_ids, null) <> '{}'
    then
        return null;
    end if;
    begin
        select count(*), max(locked.gap)
        into v_count, v_widest_gap
        from (
            select part.last_offset - c_ends[segment.ord] as gap
            from unnest(c_ids) with ordinality as segment (id, ord)
            cross join lateral queen.log_partition_row_v1(segment.id) as newest
            join queen.log_partitions part on part.ctid = newest.place
            where part.last_offset - c_ends[segment.ord] between 0 and p_tell
            for no key update of part skip locked
        ) as locked;
        if v_count = cardinality(c_ends) then
            select jsonb_agg(
                jsonb_build_object(
                    'id', c_ids[stored.ordinal],
                    'base', stored.base_offset,
                    'accepted', true,
                    'told', encode(stored.told, 'hex'),
                    'atUs', (extract(epoch from stored.created_at) * 1000000)::bigint)
                order by stored.ordinal)
            into v_result
            from queen.log_allocate_v1(p_segments, p_push_blobs, p_request_id, v_widest_gap)
                as stored;
        end if;
        if jsonb_array_length(v_result) = v_count then
            return v_result;
        end if;
        raise no_data_found;
    exception when no_data_found then
        return null;
    end;
end
$$;
