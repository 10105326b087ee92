-- pop_expiries_v2: what a pop tells of the expired leases of messages that its statement has just
-- leased again.
--
-- Parameters: p_id  the partitionId; p_row  the offset of a job or retry; NULL for a batch
-- Returns:    first leaseExpiries, of a row or of a batch's first message. Then, for a batch,
--             lease_spans_v1 of that message:
--             a later one has had a delivery less for each of these offsets that lies before it.
-- Algorithm:  it is volatile, so that it sees the lease.
-- Tables:     log_consumers, log_jobs, log_catalog, log_groups (read)
-- Locks:      none
create or replace function queen.pop_expiries_v2(p_id uuid, p_group text, p_row bigint)
returns bigint[]
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    p_id := queen.job_partition_v1(p_id);
    if p_row is not null then
        return (
            select array[j.expiries]
            from queen.log_catalog_v1(p_id) as k,
                 queen.log_group_v1(k.queue_id, p_group) as g,
                 queen.job_row_v1(g.id, p_id, p_row) as j
        );
    end if;
    return (
        select (c.expiries).total::bigint
            || case
                when not c.lease_conflated then queen.lease_spans_v1(c.expiries, c.attempt_offset)
            end
        from queen.log_cursor_v1(p_id, p_group) as c
        where (c.expiries).total is not null
    );
end
$$;
