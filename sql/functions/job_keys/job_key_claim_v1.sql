-- job_key_claim_v1: points a key to a job that is about to be stored, unless another one can stand
-- for it.
--
-- Parameters: p_patient  a job that may be on its way counts too
-- Returns:    the row of that other job; NULL = the job must be stored
-- Raises:     55P03 for a job on its way
-- Algorithm:  a job that loses the key, but can still stand for pushes with another time, is kept
--             in a row of its own.
--             Claims that follow each other without a job share one wait. Once nobody waits, a job
--             on its way keeps the key, or else the claims of a busy key would displace each other
--             before any of their jobs is stored.
-- Tables:     job_keys (insert, update, delete), those of job_key_state_v1
-- Locks:      the key's row of job_keys; then its kept rows, never waiting
create or replace function queen.job_key_claim_v1(
    p_queue text,
    p_key bytea,
    p_hash bytea,
    p_txn bytea,
    p_message_id uuid,
    p_due_at timestamptz,
    p_patient boolean
)
returns queen.job_keys
language plpgsql
as $$
declare
    c_digest constant bytea := queen.job_key_digest_v1(p_queue, p_key);
    c_wait constant interval := '1 second';
    c_most_kept constant int := 8; -- that one claim looks at
    v_due_at timestamptz;
    v_old queen.job_keys;
    v_kept queen.job_keys;
    v_generation bigint; -- of the new row
    v_state text;
    v_awaited_since timestamptz;
begin
    -- 1. Lock the key's row, or insert it if there is none.
    loop
        v_old := queen.job_key_lock_v1(c_digest);
        exit when v_old.digest is not null;
        insert into queen.job_keys as job_key (
            digest, queue, hash, txn, message_id, claimed_at, due_at, check_at)
        values (c_digest, p_queue, p_hash, p_txn, p_message_id, clock_timestamp(), p_due_at,
                now() + interval '1 minute')
        on conflict
        do nothing
        returning job_key.generation
        into v_generation;
        continue when not found;
        -- A row that was made and claimed again since the look-up causes no conflict.
        exit when queen.job_key_row_v1(c_digest, p_below => v_generation) is null;
        delete from queen.job_keys job_key
        where job_key.digest = c_digest and job_key.generation = v_generation;
    end loop;

    -- 2. Return the key's job if it can stand for this one.
    -- A claim that began later may have got the lock first.
    v_due_at := p_due_at + (clock_timestamp() - now());
    if v_old.digest is not null then
        v_state := queen.job_key_state_v1(v_old, v_due_at);
        if v_state = 'waiting' then
            return v_old;
        end if;
    end if;

    -- 3. Otherwise return a kept job that can. Delete the kept rows that can stand for no push.
    for v_kept in
        select *
        from queen.job_keys job_key
        where job_key.kept_for = c_digest and job_key.kept_due_at <= v_due_at
        order by job_key.kept_due_at desc
        limit c_most_kept
    loop
        case queen.job_key_state_v1(v_kept, v_due_at)
        when 'waiting' then
            update queen.job_keys job_key
            set hash = v_kept.hash,
                txn = v_kept.txn,
                message_id = v_kept.message_id,
                claimed_at = v_kept.claimed_at,
                due_at = v_kept.due_at
            -- the new row must not point to a job that will not come
            where job_key.digest = c_digest
              and job_key.generation = v_generation
              and v_old.digest is null;
            return v_kept;
        when 'passed' then
            delete from queen.job_keys job_key
            where job_key.ctid = (
                      select kept.ctid
                      from queen.job_keys kept
                      where kept.digest = v_kept.digest
                      for update skip locked
                  );
        else
            null;
        end case;
    end loop;

    -- 4. Decide about the key's job, if there is one. Keep it in a row of its own if it can stand
    -- for pushes with another time. If it may be on its way, a patient claim waits or leaves it the
    -- key.
    if v_old.digest is null then
        return null;
    elsif v_state = 'apart' or (v_state = 'missing' and v_old.due_at > v_due_at) then
        insert into queen.job_keys (
            digest, kept_for, queue, hash, txn, message_id, claimed_at, due_at, kept_due_at,
            check_at)
        values (substr(sha256(c_digest || uuid_send(v_old.message_id)), 1, 16),
                c_digest, p_queue, v_old.hash, v_old.txn, v_old.message_id, v_old.claimed_at,
                v_old.due_at, v_old.due_at, now() + interval '1 minute')
        on conflict
        do nothing;
    elsif v_state = 'missing' and v_old.claimed_at > clock_timestamp() - 2 * c_wait then
        v_awaited_since := greatest(
            -- never -infinity
            coalesce(v_old.awaited_since, v_old.claimed_at), clock_timestamp() - 2 * c_wait);
        if p_patient
            and v_old.hash <> p_hash
            and clock_timestamp() between v_awaited_since and v_awaited_since + c_wait
        then
            raise lock_not_available;
        elsif p_patient
            and v_old.awaited_since > '-infinity'
            and v_old.claimed_at > clock_timestamp() - c_wait
        then
            return null;
        end if;
    end if;

    -- 5. Point the key to the new job.
    update queen.job_keys job_key
    set hash = p_hash,
        txn = p_txn,
        message_id = p_message_id,
        claimed_at = clock_timestamp(),
        due_at = p_due_at,
        awaited_since = v_awaited_since,
        generation = queen.generation_now_v1()
    where job_key.digest = c_digest and job_key.generation = v_old.generation;
    return null;
end
$$;
