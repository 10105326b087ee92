-- retry_tallies_renew_v1: counts the retries that will still wait at the next roll-up, for each
-- cursor that has many.
--
-- Algorithm:  no pop, and no ack with a lease, changes such a row. job_figures_v1 reads the
--             cursor's other rows one by one, which costs more than a scan, so there is no tally if
--             those are many too.
-- Tables:     retry_changes (delete), retry_tallies (delete, insert), log_groups, log_consumers,
--             log_jobs (read)
-- Locks:      the caller holds that of queue_metrics_rollup_v1
create or replace function queen.retry_tallies_renew_v1()
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off
as $$
declare
    c_many constant int := 1000;
    c_until constant timestamptz := clock_timestamp() + interval '90 seconds';
begin
    delete from queen.retry_changes; -- first, so that the count sees each change whose row is gone
    delete from queen.retry_tallies;
    insert into queen.retry_tallies
    select g.id, p.id, c_until, c.committed + 1, t.*
    from (select x.id, x.consumer_group from queen.log_groups x order by x.id) as g
    cross join lateral queen.job_row_partitions_v1(g.id) as p (id)
    cross join lateral (
        select x.committed, x.jobs_floor
        from queen.log_cursor_v1(p.id, g.consumer_group) as x
        where exists (select from queen.jobs_open_v1(g.id, p.id, c_until) offset c_many)
        offset 0
    ) as c
    cross join lateral (
        select coalesce(
                   array_agg(j."offset") filter (where not w.waits and j."offset" <= c.committed),
                   '{}'),
               count(*) filter (where w.waits),
               count(j.copied_at) filter (where w.waits),
               min(j."offset") filter (where w.waits and j.copied_at is null),
               min(j.copied_at) filter (where w.waits), max(j.ended_at) filter (where w.waits),
               min(j.due_at) filter (where w.waits)
        from queen.jobs_open_v1(g.id, p.id, c.jobs_floor) as j,
             lateral (
                 select j.leased_at is null
                 and j.due_at >= c_until
                 and j."offset" <= c.committed as waits
             ) as w
        having count(*) filter (where w.waits) > 4 * count(*) filter (where not w.waits)
    ) as t;
end
$$;
