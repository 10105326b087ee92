-- flow_offsets_settle_v1: flow_jobs_settle_v2 for ranges of offsets, by a caller that changes or
-- deletes those jobs.
--
-- Parameters: p_from, p_upto  aligned and inclusive. Rows beyond the first 10,000 are left to the
--                 keeper.
-- Tables, Locks: those of flow_jobs_settle_v2
create or replace function queen.flow_offsets_settle_v1(
    p_partition_id uuid,
    p_from bigint[] default '{0}',
    p_upto bigint[] default '{9223372036854775807}'
)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
set enable_incremental_sort = off
as $$
begin
    perform queen.flow_jobs_settle_v2(
        array(
            select f.tid
            from unnest(p_from, p_upto) as u (low, high)
            cross join lateral (
                select x.ctid as tid
                from queen.flow_jobs x
                where x.partition_id = p_partition_id and x."offset" between u.low and u.high
                order by x."offset"
            ) as f
            limit 10000
        ));
end
$$;
