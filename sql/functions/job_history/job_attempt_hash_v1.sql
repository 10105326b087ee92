-- job_attempt_hash_v1: the part of a transaction id's hash that an entry keeps. More would make its
-- index a third larger.
create or replace function queen.job_attempt_hash_v1(p_hash bytea)
returns bytea
language sql immutable
as $$
    select substr(p_hash, 1, 7);
$$;
