-- queue_has_jobs_v1: whether a queue stores its pushes as jobs, or has done so.
--
-- Tables:     log_catalog (read)
-- Locks:      none
create or replace function queen.queue_has_jobs_v1(p_queue queen.queues)
returns boolean
language plpgsql stable
as $$
begin
    return (queen.spread_in_effect_v1(p_queue.spread, p_queue.lease_scope) < 0) is true
        or exists (
            select from queen.log_catalog_named_v1(p_queue.id, queen.job_partition_name_v1())
        );
end
$$;
