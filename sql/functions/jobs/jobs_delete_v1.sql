-- jobs_delete_v1: deletes a group's rows in a range of offsets, inclusive.
--
-- Parameters: p_copies  also the open rows that have a segment of their own
--             p_cancelled  also the cancelled rows
-- Returns:    how many of them were open
-- Algorithm:  the cursor's floor stays, because a lower one is always right.
-- Tables:     log_jobs (delete)
-- Locks:      those rows ascending by offset
create or replace function queen.jobs_delete_v1(
    p_group_id bigint,
    p_partition_id uuid,
    p_from bigint default -9223372036854775807,
    p_upto bigint default 9223372036854775807,
    p_copies boolean default true,
    p_cancelled boolean default true
)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_open bigint;
begin
    with removed as (
        delete from queen.log_jobs j
        where j.group_id = p_group_id
          and j.partition_id = p_partition_id
          and j."offset" between p_from and p_upto
          and case when j.due_at = 'infinity' then p_cancelled else p_copies or j.blob is null end
        returning j.due_at
    )
    select count(*) filter (where r.due_at < 'infinity')
    into v_open
    from removed r;
    if v_open > 0 then
        perform queen.retry_tallies_void_v1(p_group_id);
    end if;
    return v_open;
end
$$;
