-- job_cause_places_v1: job_places_v1 for the jobs that jobs_overview_v1 counts for one error,
-- except the dead ones.
--
-- Parameters: p_state  retrying, which here includes the retries that are due or run; or cancelled,
--                 for dropped jobs
--             p_cause  of dlq_cause_v1
-- Algorithm:  no index finds a cause, so it reads the overview's largest sample.
-- Tables:     those of log_listed_v1 and jobs_sample_v1 (read)
-- Locks:      none
create or replace function queen.job_cause_places_v1(
    p_group queen.log_groups,
    p_state text,
    p_cause text,
    p_id uuid,
    p_number bigint,
    p_now timestamptz,
    p_partition text
)
returns table (source text, id uuid, number bigint)
language plpgsql stable
as $$
declare
    c_size constant int := 200;
    c_named_size constant int := 5;
    c_jobs constant uuid := queen.job_partition_of_v1(p_group.queue_id);
begin
    return query
    select distinct 'log', p.id, s."offset"
    from (
             select c_jobs
             union
             (
                 select w.partition_id
                 from queen.log_listed_v1(p_group.queue_id, p_group.id) as w
                 limit c_size + 1
             )
         ) as p (id),
         queen.jobs_sample_v1(
             p_group, p.id, case when p.id = c_jobs then c_size else c_named_size end, p_now) as s
    where (p_partition = ''
           or p.id in (select queen.partitions_named_v1(p_group.queue_id, p_partition)))
      and (p_id is null or (p.id, s."offset") > (p_id, p_number))
      and s.outcome = case p_state when 'cancelled' then 'dropped' else p_state end
      and queen.dlq_cause_v1(s.error) = p_cause
    order by 2, 3;
end
$$;
