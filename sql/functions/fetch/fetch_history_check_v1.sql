-- fetch_history_check_v1: whether the log still has the record that a reader has read last.
--
-- Parameters: p_partition     its name
--             p_queue_id, p_partition_id, p_first_offset, p_high  as of fetch_bounds_v1
--             p_offset, p_ts  of that record
-- Returns:    NULL if it has, or else the error of the entry
-- Algorithm:  README.md explains when a deleted record can still be judged.
-- Tables:     log_segments, log_partitions, retired_partitions, those of fetch_holder_v1 (read)
-- Locks:      none
create or replace function queen.fetch_history_check_v1(
    p_queue_id uuid,
    p_partition text,
    p_partition_id uuid,
    p_first_offset bigint,
    p_high bigint,
    p_offset bigint,
    p_ts timestamptz
)
returns text
language plpgsql stable
as $$
declare
    v_holder uuid := p_partition_id;
    v_stored timestamptz;
begin
    if p_offset >= p_high then
        return 'HISTORY_CHANGED';
    elsif p_offset + 1 < p_high then
        v_holder := coalesce(
            queen.fetch_holder_v1(p_queue_id, p_partition_id, p_first_offset, p_offset), v_holder);
    end if;
    v_stored := coalesce(
        (
            select segment.created_at
            from (
                select s.end_offset, s.created_at
                from queen.log_segments s
                where s.partition_id = v_holder and s.base_offset <= p_offset
                order by s.base_offset desc
                limit 1
            ) as segment
            where segment.end_offset >= p_offset
        ),
        (
            select case p_offset
                       when stored.last_offset then stored.last_created_at
                       when stored.log_start - 1 then stored.last_deleted_at
                   end
            from queen.log_partition_v1(v_holder) as stored
        ),
        (
            select retired.last_created_at
            from queen.log_partition_retired_v1(p_queue_id, p_partition) as retired
            where retired.last_offset = p_offset
        ));
    return case
        when v_stored is null then 'HISTORY_UNKNOWN'
        when v_stored <> p_ts then 'HISTORY_CHANGED'
    end;
end
$$;
