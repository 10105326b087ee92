-- truncate_groups_json_v1: the member `unfinished` of an answer.
--
-- Parameters: p_unfinished  of truncate_unfinished_v1
-- Returns:    an array of the groups that the caller may see, the one furthest behind first
-- Tables:     those of group_reader_json_v1 (read)
-- Locks:      none
create or replace function queen.truncate_groups_json_v1(p_queue_id uuid, p_unfinished jsonb)
returns json
language sql stable
as $$
    select coalesce(
        json_agg(
            queen.json_extend_v1(
                json_build_object('consumerGroup', behind.key, 'messages', behind.value),
                queen.group_reader_json_v1(p_queue_id, behind.key))
            order by behind.value desc, behind.key),
        '[]')
    from jsonb_each(p_unfinished) as behind
    where queen.group_is_visible_v1(behind.key);
$$;
