-- job_receipts_purge_v1: one bounded step of deleting the receipts of jobs that can no longer run.
--
-- Returns:    receipts deleted or put off
-- Tables:     job_receipts (update, delete), those of job_can_run_v1
-- Locks:      those receipts FOR UPDATE SKIP LOCKED
create or replace function queen.job_receipts_purge_v1(p_max_rows int)
returns bigint
language plpgsql
as $$
declare
    c_due constant tid[] := array(
        select r.ctid
        from queen.job_receipts r
        where r.check_at < now()
        order by r.check_at
        limit p_max_rows
        for update skip locked
    );
begin
    delete from queen.job_receipts r
    where r.ctid = any (c_due) and not queen.job_can_run_v1(r.partition_id, r."offset");
    update queen.job_receipts r
    set check_at = now() + (now() - r.created_at)
    where r.ctid = any (c_due);
    return cardinality(c_due);
end
$$;
