-- flow_rows_after_v1: the rows that follow one row in flow_rows_v2.
--
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_rows_after_v1(p_from queen.flow_jobs, p_limit int)
returns setof queen.flow_jobs
language sql stable
set enable_sort = off set enable_incremental_sort = off
as $$
    select f.* from queen.flow_jobs f
    where f.key = p_from.key and f.state = p_from.state
      and (f.kind, f.due_at, coalesce(f.turn_id, f.message_id)) > (p_from.kind, p_from.due_at, p_from.turn_id)
    order by f.kind, f.due_at, coalesce(f.turn_id, f.message_id) limit p_limit;
$$;
