-- schedules_defer_v1: puts off schedules that cannot fire, so that they do not hold up the others.
--
-- Parameters: p_queues, p_keys, p_versions  from schedules_due_v1; all arrays are aligned
--             p_errors    why each failed
--             p_lack_key  whether a keeper with an encryption key could fire it
-- Tables:     schedules (update)
-- Locks:      rows of schedules, never waiting
create or replace function queen.schedules_defer_v1(p_queues text[], p_keys text[], p_versions bigint[], p_errors text[],
                                                    p_lack_key boolean[])
returns void
language sql
set enable_seqscan = off
set enable_hashjoin = off
set enable_mergejoin = off
set jit = off
as $$
    update queen.schedules s
    set attempts = s.attempts + 1, last_error = left(p_errors[t.ordinal], 500), awaits_key = p_lack_key[t.ordinal],
        retry_at = queen.log_timers_retry_at_v1(s.attempts)
    from queen.schedules_take_v1(p_queues, p_keys, p_versions) as t
    where s.ctid = t.place;
$$;
