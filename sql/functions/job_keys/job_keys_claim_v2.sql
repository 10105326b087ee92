-- job_keys_claim_v2: job_key_claim_v1 for the items of a request.
--
-- Parameters: aligned; p_delays_us  as of log_timers_apply_v1
--             p_patient  as of job_key_claim_v1
-- Returns:    a row for each item that need not be stored. It names a stored job, or as `leader`
--             the request's earliest with that key. log_offset is NULL unless the job is in the
--             log.
--             A row without an ordinal voids all others: nothing is claimed, and the caller should
--             try again.
-- Tables:     queues (read), those of job_key_claim_v1
-- Locks:      job_keys ascending, waiting at most 0.2 s for each
create or replace function queen.job_keys_claim_v2(
    p_queues text[],
    p_keys bytea[],
    p_hashes bytea[],
    p_txns bytea[],
    p_message_ids uuid[],
    p_delays_us bigint[],
    p_patient boolean
)
returns table (
    ordinal int, leader int, digest bytea, message_id uuid, txn bytea, log_offset bigint
)
language plpgsql
set lock_timeout = '200ms' set enable_seqscan = off set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan set enable_hashjoin = off set enable_mergejoin = off
set enable_memoize = off
as $$
declare
    v_item record;
    v_claimed bytea;
    v_waiting queen.job_keys;
begin
    for v_item in
        select u.*,
               queen.job_key_digest_v1(u.queue, u.key) as key_digest,
               greatest(
                   now(),
                   case when u.delay_us < 0 then timestamptz 'epoch' else now() end
                       + abs(u.delay_us) * interval '1 microsecond') as due_at
        from unnest(p_queues, p_keys, p_hashes, p_txns, p_message_ids, p_delays_us)
            with ordinality as u (queue, key, hash, own_txn, id, delay_us, ord)
        order by key_digest, due_at, u.ord
    loop
        ordinal := v_item.ord;
        if v_item.key_digest is distinct from v_claimed then
            v_waiting := queen.job_key_claim_v1(
                v_item.queue, v_item.key, v_item.hash, v_item.own_txn, v_item.id, v_item.due_at,
                p_patient);
            v_claimed := v_item.key_digest;
            digest := coalesce(v_waiting.digest, v_claimed);
            message_id := v_waiting.message_id;
            txn := v_waiting.txn;
            leader := case when txn is null then ordinal end;
            log_offset := null;
            if txn is not null then
                select queen.job_key_offset_v1(v_waiting, queen.job_partition_of_v1(queue.id))
                into log_offset
                from queen.queues queue
                where queue.name = v_item.queue;
            end if;
        end if;
        if ordinal is distinct from leader then
            return next;
        end if;
    end loop;
exception when lock_not_available then
    ordinal := null;
    return next;
end
$$;
