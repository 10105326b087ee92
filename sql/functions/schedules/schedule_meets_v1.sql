-- schedule_meets_v1: whether a schedule meets the If-Match and If-None-Match headers of a write.
--
-- Parameters: p_updated_at  of the schedule, whose ETag is this time in microseconds since 1970;
--                 NULL = it does not exist
--             p_if_match, p_if_none_match  tags as for kv_tags_match_v1, as text; '' = not sent
create or replace function queen.schedule_meets_v1(
    p_updated_at timestamptz, p_if_match text, p_if_none_match text
)
returns boolean
language sql stable
as $$
    select (p_if_match = '' or queen.kv_tags_match_v1(nullif(p_if_match, '')::jsonb, v.version))
    and (p_if_none_match = ''
         or not queen.kv_tags_match_v1(nullif(p_if_none_match, '')::jsonb, v.version))
    from (select (extract(epoch from p_updated_at) * 1000000)::bigint) as v (version);
$$;
