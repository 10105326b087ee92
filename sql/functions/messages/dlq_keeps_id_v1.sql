-- dlq_keeps_id_v1: whether a dead letter's job has a receipt of queen.once. A replay into its own
-- queue must then keep its offset and id (receipts/README.md).
--
-- Returns:    false also if the dead letter is gone
-- Algorithm:  a receipt of any group or step counts, because every group would receive a copy.
--             So does one of the job's original, or of an earlier copy.
-- Tables:     log_dlq, dlq_copies, job_receipts (read)
-- Locks:      none
create or replace function queen.dlq_keeps_id_v1(p_id uuid)
returns boolean
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    v_partition_id uuid;
    v_origin bigint;
begin
    select d.partition_id, queen.dlq_origin_v1(d.partition_id, d."offset")
    into v_partition_id, v_origin
    from queen.log_dlq d
    where d.id = p_id
      and (
          select true
          from queen.job_receipts r
          where r.partition_id = d.partition_id
          limit 1
      );
    if not found then
        return false;
    end if;
    return exists (
        select
        from (
            select v_origin as "offset"
            union all
            select c."offset"
            from queen.dlq_copies c
            where c.partition_id = v_partition_id and c.origin = v_origin
        ) as m
        cross join lateral (
            select
            from queen.job_receipts r
            where r.partition_id = v_partition_id and r."offset" = m."offset"
            limit 1
        ) as receipt
    );
end
$$;
