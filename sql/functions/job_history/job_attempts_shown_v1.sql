-- job_attempts_shown_v1: the attempts that a job's history shows, in no particular order.
--
-- Parameters: p_count  how many
-- Algorithm:  they are the newest ones, but the last error is always among them. That is the last
--             failure with a text, or else the last attempt with either. A postponement may have a
--             text too, which must not hide the failure.
-- Tables:     job_attempts (read)
-- Locks:      none
create or replace function queen.job_attempts_shown_v1(
    p_group_id bigint, p_partition_id uuid, p_offset bigint, p_count int
)
returns setof queen.job_attempts
language sql stable
as $$
    select (x.a).*
    from (
        select a,
               coalesce(
                   max(a.seq) filter (where a.outcome = 'failed' and a.error is not null) over (),
                   max(a.seq) filter (where a.outcome = 'failed' or a.error is not null)
                       over ()) as last_error
        from queen.job_attempts_v1(p_group_id, p_partition_id, p_offset) as a
    ) as x
    order by (x.a).seq = x.last_error desc, (x.a).seq desc
    limit p_count;
$$;
