-- jobs_are_due_v1: whether jobs_open_v1 has a row. It is not inlined, so it adds nothing to the
-- plan of its caller.
--
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_are_due_v1(
    p_group_id bigint, p_partition_id uuid, p_floor timestamptz, p_until timestamptz
)
returns boolean
language plpgsql stable strict
set enable_sort = off
as $$
begin
    return (
            select true
            from queen.jobs_open_v1(p_group_id, p_partition_id, p_floor, p_until)
            limit 1
        ) is true;
end
$$;
