-- job_key_digest_v1: the key of job_keys, which does not keep the user's text.
create or replace function queen.job_key_digest_v1(p_queue text, p_key bytea)
returns bytea
language sql stable
as $$
    select substr(sha256(convert_to(p_queue, 'UTF8') || e'\\x00'::bytea || p_key), 1, 16);
$$;
