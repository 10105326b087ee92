-- job_group_is_idle_v1: true only if a group's work list has nothing but a job cursor without a new
-- job or an open row.
-- Nothing can then become ready by itself.
--
-- Algorithm:  the search for a row passes the dead entries of finished jobs, which
--             job_claimable_at_v1 avoids. So it is made only in a partition that has had few pushes
--             lately. A busier one is looked at every second anyway.
-- Tables:     log_partitions, log_consumers, log_segments, log_jobs, those of log_listed_v1 (read)
-- Locks:      none
create or replace function queen.job_group_is_idle_v1(
    p_queue_id uuid, p_group_id bigint, p_group text
)
returns boolean
language plpgsql stable
set enable_sort = off
as $$
declare
    c_few constant int := 10;
begin
    return (
            select true
            from queen.log_listed_v1(p_queue_id, p_group_id) as l
            where case
                      when queen.job_partition_is_v1(l.partition_id)
                          then (
                              select (
                                  select true
                                  from queen.jobs_open_v1(p_group_id, p.id, c.jobs_floor)
                                  limit 1
                              ) is null
                              from queen.log_partition_v1(l.partition_id) as p,
                                   queen.log_cursor_v1(l.partition_id, p_group) as c
                              where c.epoch >= p_group_id
                                and c.committed >= p.last_offset
                                and (
                                    select queen.log_is_quiet_v1(s.created_at)
                                    from queen.log_segments s
                                    where s.partition_id = p.id
                                      and s.base_offset <= p.last_offset - c_few
                                    order by s.base_offset desc
                                    limit 1
                                ) is not false
                          )
                  end is not true
            limit 1
        ) is null;
end
$$;
