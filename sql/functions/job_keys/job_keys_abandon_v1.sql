-- job_keys_abandon_v1: records that pushes have not stored the jobs of their claims, so that nobody
-- waits for those.
--
-- Parameters: aligned
-- Tables:     job_keys (update)
-- Locks:      those rows ascending, waiting at most 0.2 s for each
create or replace function queen.job_keys_abandon_v1(
    p_queues text[], p_keys bytea[], p_message_ids uuid[]
)
returns void
language plpgsql
set lock_timeout = '200ms' set enable_seqscan = off set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
    v record;
    v_generation bigint;
begin
    for v in
        select queen.job_key_digest_v1(u.queue, u.key) as digest, u.id
        from unnest(p_queues, p_keys, p_message_ids) as u (queue, key, id)
        order by 1
    loop
        v_generation := (queen.job_key_lock_v1(v.digest)).generation;
        update queen.job_keys k
        set awaited_since = '-infinity'
        where k.digest = v.digest and k.generation = v_generation and k.message_id = v.id;
    end loop;
exception when lock_not_available then
    null;
end
$$;
