-- jobs_untallied_v1: the open rows of a cursor that its tally has not counted.
--
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.jobs_untallied_v1(p_tally queen.retry_tallies)
returns setof queen.log_jobs
language plpgsql stable
rows 10
as $$
begin
    return query
    select j.*
    from (
        select r.*
        from unnest(p_tally.others) as o,
             queen.job_row_v1(p_tally.group_id, p_tally.partition_id, o) as r
        union all
        (
            select r.*
            from queen.log_jobs r
            where r.group_id = p_tally.group_id
              and r.partition_id = p_tally.partition_id
              and r."offset" >= p_tally.head
            order by r."offset"
        )
    ) as j
    where (j.due_at < 'infinity') is true;
end
$$;
