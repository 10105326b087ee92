-- flow_job_of_letter_v1: the row of a dead letter's job, if it is in a flow.
--
-- Tables:     log_dlq, flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_job_of_letter_v1(p_letter_id uuid)
returns setof queen.flow_jobs
language sql stable
as $$
    select f.*
    from (
        select x.partition_id, x."offset"
        from queen.log_dlq x
        where x.id = p_letter_id
        limit 1
    ) as d
    cross join lateral (
        select x.*
        from queen.flow_jobs x
        where x.partition_id = d.partition_id and x."offset" = d."offset"
        limit 1
    ) as f;
$$;
