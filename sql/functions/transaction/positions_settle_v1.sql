-- positions_settle_v1: applies the positions that directly follow a leased job. To its consumer, that job is a partition of its own.
--
-- Returns:    the other positions
-- Algorithm:  such a position completes the jobs of that lease up to it. Moving the cursor would repeat those of other consumers.
-- Tables:     queues, log_groups, log_catalog (read), those of job_ack_v1
-- Locks:      those of job_ack_v1; the caller holds the cursors
create or replace function queen.positions_settle_v1(p_positions jsonb)
returns jsonb
language plpgsql
as $$
declare
    v_lease record;
    v_settled bigint[] := '{}';
begin
    for v_lease in
        select j.partition_id, g.consumer_group, j.worker_id collate "default", max(j."offset") as upto, array_agg(e.ord) as places
        from jsonb_array_elements(p_positions) with ordinality as e (entry, ord)
        cross join lateral (select x.id from queen.queues x where x.name = e.entry ->> 'queue' limit 1) as q
        cross join lateral queen.log_catalog_named_v1(q.id, queen.job_partition_name_v1()) as k
        cross join lateral queen.log_group_v1(q.id, e.entry ->> 'group') as g
        cross join lateral queen.job_row_v1(g.id, k.id, (e.entry ->> 'offset')::bigint - 1) as j
        where e.entry ->> 'partition' = 'Default' and j.leased_at is not null
        group by 1, 2, 3
    loop
        perform from (select array_agg(j."offset") as offsets, array_agg('completed'::text) as statuses
                      from queen.jobs_leased_v1(v_lease.worker_id) as j where j."offset" <= v_lease.upto having count(*) > 0) as l,
                     queen.job_ack_v1(v_lease.partition_id, v_lease.consumer_group, '', l.offsets, null, l.statuses, null, null);
        v_settled := v_settled || v_lease.places;
    end loop;
    return (select jsonb_agg(e.entry order by e.ord) from jsonb_array_elements(p_positions) with ordinality as e (entry, ord)
            where e.ord <> all (v_settled));
end
$$;
