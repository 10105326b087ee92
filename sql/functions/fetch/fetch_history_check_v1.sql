-- fetch_history_check_v1: whether the log still has the record that a reader has read last.
--
-- Parameters: p_partition_id  the partition that holds p_offset, or has held it
--             p_offset, p_ts  of that record; the offset is below the partition's next one
-- Returns:    NULL if it has, or else the error of the entry
-- Algorithm:  README.md explains when a deleted record can still be judged.
-- Tables:     log_segments, log_partitions (read)
-- Locks:      none
create or replace function queen.fetch_history_check_v1(
    p_partition_id uuid, p_offset bigint, p_ts timestamptz
)
returns text
language plpgsql stable
as $$
declare
    v_stored timestamptz;
begin
    v_stored := coalesce(
        (
            select segment.created_at
            from (
                select s.end_offset, s.created_at
                from queen.log_segments s
                where s.partition_id = p_partition_id and s.base_offset <= p_offset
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
            from queen.log_partition_v1(p_partition_id) as stored
        ));
    return case
        when v_stored is null then 'HISTORY_UNKNOWN'
        when v_stored <> p_ts then 'HISTORY_CHANGED'
    end;
end
$$;
