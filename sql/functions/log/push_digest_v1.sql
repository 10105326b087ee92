-- push_digest_v1: identifies a delayed message within its queue, without keeping the user's text.
create or replace function queen.push_digest_v1(p_partition text, p_key text)
returns bytea
language sql stable
as $$
    select sha256(convert_to(p_partition, 'UTF8') || e'\\x00'::bytea || convert_to(p_key, 'UTF8'));
$$;
