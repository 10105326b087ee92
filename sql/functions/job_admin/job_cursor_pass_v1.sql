-- job_cursor_pass_v1: moves a job cursor up to an offset, if every job on the way has a row. No pop
-- then has to pass them one by one.
--
-- Tables:     log_consumers (update), log_jobs, those of job_position_v1 (read), those of
--             queue_size_forget_absent_v1
-- Locks:      the caller holds the cursor
create or replace function queen.job_cursor_pass_v1(
    p_group queen.log_groups, p_partition_id uuid, p_upto bigint
)
returns void
language plpgsql
as $$
declare
    v_at record := queen.job_position_v1(p_group, p_partition_id, clock_timestamp());
    v_change bigint;
begin
    if p_upto > v_at.committed
        and p_upto - v_at.committed = (
            select count(*)
            from queen.log_jobs j
            where j.group_id = p_group.id
              and j.partition_id = p_partition_id
              and j."offset" between v_at.committed + 1 and p_upto
        )
    then
        perform queen.queue_size_forget_absent_v1(p_partition_id, p_group.consumer_group);
        v_change := nextval('queen.log_cursor_changes');
        update queen.log_consumers c
        set committed = p_upto,
            released_at = clock_timestamp(),
            last_change = v_change,
            generation = queen.cursor_generation_v1(row(c.*), v_change),
            shelved = queen.log_unshelve_v1(row(c.*))
        where c.partition_id = p_partition_id
          and c.consumer_group = p_group.consumer_group
          and c.generation = (v_at.cursor).generation;
    end if;
end
$$;
