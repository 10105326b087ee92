-- log_push_outcome_v1: what a call of log_allocate_v1 with p_limited has stored, when its answer
-- was lost.
--
-- Parameters: as of that call
-- Returns:    a row for each segment that it stored, as it would have
-- Algorithm:  waits for that call if it runs. If it has not arrived yet, the row of
--             request_outcomes makes it store nothing.
--             So the caller may push the other segments again under a new request id, or refuse
--             them.
-- Tables:     request_outcomes (insert), that of push_earlier_try_v1
-- Locks:      advisory (request id)
create or replace function queen.log_push_outcome_v1(p_partition_ids uuid[], p_request_id uuid)
returns table (ordinal int, base_offset bigint, created_at timestamptz)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    perform pg_advisory_xact_lock(hashtextextended('queen.request/' || p_request_id, 42));
    insert into queen.request_outcomes (request_id, outcome)
    values (p_request_id, 'null')
    on conflict
    do nothing;
    perform queen.await_standby_v1();
    return query
    select u.ord::int, e.base_offset, e.created_at
    from unnest(p_partition_ids) with ordinality as u (id, ord),
         queen.push_earlier_try_v1(u.id, p_request_id) as e;
end
$$;
