-- job_key_claim_v1: points a key to a job that is about to be stored, unless another one waits under it.
--
-- Parameters: p_patient  a job that may be on its way counts too
-- Returns:    the row of that other job; NULL = the key is claimed
-- Raises:     55P03 for a job on its way
-- Tables:     job_keys (insert, update), those of job_key_state_v1
-- Locks:      the row of job_keys
create or replace function queen.job_key_claim_v1(p_queue text, p_key bytea, p_hash bytea, p_txn bytea, p_message_id uuid,
                                                  p_due_at timestamptz, p_patient boolean)
returns queen.job_keys
language plpgsql
as $$
declare
    c_digest constant bytea := queen.job_key_digest_v1(p_queue, p_key);
    v_old queen.job_keys;
    v_state text;
begin
    insert into queen.job_keys as k values (c_digest, p_queue, p_hash, p_txn, p_message_id, clock_timestamp(), p_due_at, now() + interval '1 minute')
    on conflict (digest) do update set hash = k.hash where false;
    if found then
        return null;
    end if;
    select * into v_old from queen.job_keys k where k.digest = c_digest;
    -- A claim that began later may have got the lock first.
    v_state := queen.job_key_state_v1(v_old, p_due_at + (clock_timestamp() - now()));
    if v_state = 'waiting' then
        return v_old;
    elsif v_state = 'missing' and p_patient and v_old.hash <> p_hash
          and clock_timestamp() between v_old.claimed_at and v_old.claimed_at + interval '1 second' then
        raise lock_not_available;
    end if;
    update queen.job_keys k set hash = p_hash, txn = p_txn, message_id = p_message_id, claimed_at = clock_timestamp(), due_at = p_due_at
    where k.digest = c_digest;
    return null;
end
$$;
