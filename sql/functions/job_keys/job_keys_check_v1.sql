-- job_keys_check_v1: raises QU001 unless a job still waits under each of these keys.
--
-- Returns:    true
-- Tables:     job_keys, those of job_key_state_v1 (read)
-- Locks:      none
create or replace function queen.job_keys_check_v1(p_digests bytea[])
returns boolean
language plpgsql strict
set enable_seqscan = off
as $$
begin
    if exists (select from (select distinct d from unnest(p_digests) as d) as u (digest)
               where (select queen.job_key_state_v1(k, 'infinity') from queen.job_keys k where k.digest = u.digest) is distinct from 'waiting') then
        raise exception 'the job of a uniqueKey has started meanwhile' using errcode = 'QU001';
    end if;
    return true;
end
$$;
