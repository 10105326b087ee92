-- log_deleted_attached_v1: one bounded step of deleting the dead letters and stream state of
-- deleted partitions.
--
-- Parameters: p_max_rows  of each table
-- Returns:    the larger of the two counts; less than p_max_rows = nothing is left
-- Tables:     log_dlq, stream_state, stream_cycles (delete)
-- Locks:      those rows
create or replace function queen.log_deleted_attached_v1(p_partition_ids uuid[], p_max_rows int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_letters bigint;
    v_states bigint;
begin
    delete from queen.log_dlq d
    where queen.storage_pace_v1(pg_column_size(d.payload))
      and d.ctid = any (array(
              select x.ctid
              from queen.log_dlq x
              where x.partition_id = any (p_partition_ids)
              limit p_max_rows
          ));
    get diagnostics v_letters = row_count;
    delete from queen.stream_state s
    where s.ctid = any (array(
                  select x.ctid
                  from queen.stream_cycles c
                  join queen.stream_state x using (query_id, partition_id)
                  where c.partition_id = any (p_partition_ids)
                  limit p_max_rows
              ));
    get diagnostics v_states = row_count;
    delete from queen.stream_cycles c
    where v_states < p_max_rows and c.partition_id = any (p_partition_ids);
    return greatest(v_letters, v_states);
end
$$;
