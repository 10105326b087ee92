-- kv_tags_match_v1: whether a key matches the entity tags of an If-Match or If-None-Match header.
--
-- Parameters: p_tags     a JSON array of texts: versions, or "*" for any
--             p_version  of the key; NULL = it does not exist, and matches nothing
create or replace function queen.kv_tags_match_v1(p_tags jsonb, p_version bigint)
returns boolean
language sql immutable
as $$
    select p_version is not null and p_tags ?| array['*', p_version::text];
$$;
