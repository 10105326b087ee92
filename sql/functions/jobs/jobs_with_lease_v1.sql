-- jobs_with_lease_v1: the rows of a cursor that carry a lease, whether it is live or not.
--
-- Parameters: p_floor  the cursor's jobs_floor
-- Algorithm:  an index of just these rows would cost every pop. They are among the cursor's open
--             rows, which include its retries, and among the leased rows of all queues. So both are
--             probed in growing steps, and the smaller set is read.
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_with_lease_v1(
    p_group_id bigint, p_partition_id uuid, p_floor timestamptz
)
returns setof queen.log_jobs
language plpgsql stable strict
rows 10
set enable_sort = off
as $$
declare
    v_most bigint := 256;
begin
    while
        exists (
            select
            from queen.jobs_open_v1(p_group_id, p_partition_id, p_floor)
            offset v_most
        )
    loop
        if not exists (
                select
                from queen.log_jobs j
                where j.leased_at is not null
                order by j.worker_id
                offset v_most
            )
        then
            return query
            select j.*
            from (
                select x.*
                from queen.log_jobs x
                where x.leased_at is not null
                order by x.worker_id
                offset 0
            ) as j
            where j.group_id = p_group_id and j.partition_id = p_partition_id;
            return;
        end if;
        v_most := 4 * v_most;
    end loop;
    return query
    select j.*
    from queen.jobs_open_v1(p_group_id, p_partition_id, p_floor) as j
    where (j.leased_at is not null) is true;
end
$$;
