-- truncate_unfinished_json_v1: the refusal that names the groups and readers that are behind.
--
-- Parameters: p_unfinished  of truncate_unfinished_v1; not empty
-- Tables:     those of truncate_groups_json_v1 (read)
-- Locks:      none
create or replace function queen.truncate_unfinished_json_v1(
    p_queue_id uuid, p_unfinished jsonb, p_before bigint
)
returns json
language sql stable
as $$
    select json_build_object(
        'error', format(
            '%s has not finished %s of the messages before offset %s%s; wait, or add force',
            coalesce(
                'the reading queue ' || (groups -> 0 -> 'reader')::text,
                'the group ' || (groups -> 0 -> 'consumerGroup')::text,
                'a reading queue that the token does not cover'),
            coalesce((groups -> 0 ->> 'messages')::bigint, behind.most),
            p_before,
            ' (other groups or readers that are behind: '
                || nullif(behind.count - 1, 0) || ')'),
        'code', 'unfinished',
        'unfinished', groups)
    from queen.truncate_groups_json_v1(p_queue_id, p_unfinished) as groups,
         (select count(*), max(value::bigint) as most from jsonb_each(p_unfinished)) as behind;
$$;
