-- job_waiting_v1: the offset of the newest job with a hash that lies ahead of a group's job cursor,
-- and has no row.
--
-- Returns:    NULL if there is none, or its hash is purged
-- Tables:     log_jobs, those of job_position_v1 and job_search_v1 (read)
-- Locks:      none
create or replace function queen.job_waiting_v1(
    p_group queen.log_groups, p_partition_id uuid, p_hash bytea
)
returns bigint
language plpgsql stable
as $$
declare
    c_position constant record := queen.job_position_v1(p_group, p_partition_id, now());
    v_offset bigint := c_position.last + 1;
begin
    loop
        v_offset := queen.job_search_v1(
            p_partition_id, p_hash, c_position.committed + 1, v_offset - 1);
        exit when not exists (select from queen.job_row_v1(p_group.id, p_partition_id, v_offset));
    end loop;
    return v_offset;
end
$$;
