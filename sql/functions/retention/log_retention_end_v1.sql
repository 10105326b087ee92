-- log_retention_end_v1: up to which offset the oldest segments of a partition may be deleted.
--
-- Parameters: those of log_retention_cut_v1
-- Returns:    the last offset; NULL = nothing may go
-- Algorithm:  created_at never goes back within a partition and cursors are prefixes, so what may go is a
--             prefix: one range.
--             No rule deletes a segment that retentionKeepLast spares.
-- Tables:     queues, log_segments, log_partitions, those of log_consumed_v1 (read)
-- Locks:      none
create or replace function queen.log_retention_end_v1(p_partition_id uuid, p_before timestamptz,
                                                      p_completed_before timestamptz, p_max_segments int)
returns bigint
language plpgsql
as $$
declare
    v_consumed bigint := -1;
    v_ends bigint[];
    v_last_offset bigint;
    v_keep_last int;
begin
    if p_completed_before is not null then
        select c.upto into v_consumed from queen.log_consumed_v1(p_partition_id, p_max_segments) as c;
        if v_consumed >= 0 then
            v_consumed := least(v_consumed, queen.filter_consumed_v1(p_partition_id, p_completed_before, p_max_segments));
        end if;
    end if;
    v_ends := array(select t.end_offset
                    from (select s.end_offset, s.created_at from queen.log_segments s
                          where s.partition_id = p_partition_id
                          order by s.base_offset
                          limit p_max_segments) as t
                    where t.created_at < p_before
                       or (t.created_at < p_completed_before and t.end_offset <= v_consumed));
    if v_ends = '{}' then
        return null;
    end if;
    select part.last_offset, queue.retention_keep_last
    into v_last_offset, v_keep_last
    from queen.log_partition_v1(p_partition_id) as part,
         queen.log_queue_of_v1(p_partition_id) as queue;
    return (select max(due.end_offset) from unnest(v_ends) as due (end_offset)
            where queen.log_spared_until_v1(due.end_offset, v_last_offset, v_keep_last) is null);
end
$$;
