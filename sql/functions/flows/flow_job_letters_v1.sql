-- flow_job_letters_v1: the ids of a job's dead letters, in all groups.
--
-- Algorithm:  only the index of offsets gives this order.
-- Tables:     log_dlq (read)
-- Locks:      none
create or replace function queen.flow_job_letters_v1(p_job queen.flow_jobs)
returns setof uuid
language plpgsql stable
set enable_sort = off
as $$
begin
    return query
    select d.id
    from queen.log_dlq d
    where d.partition_id = p_job.partition_id
      and d."offset" between p_job."offset" and p_job."offset"
    order by d."offset";
end
$$;
