-- group_reader_json_v1: the member `reader`, which reports add to a reading queue's group.
--
-- Parameters: p_queue_id  the source
-- Returns:    NULL for any other group, without reading a row
-- Tables:     log_groups, queue_sources, queues (read)
-- Locks:      none
create or replace function queen.group_reader_json_v1(p_queue_id uuid, p_group text)
returns json
language plpgsql stable strict
as $$
begin
    if not queen.group_is_reader_v1(p_group) or queen.group_is_filter_place_v1(p_group) then
        return null;
    end if;
    return (
        select json_build_object(
            'reader', (
                select queen.name_plain_v1(queues.name)
                from queen.queues
                where queues.id = link.reader_id
            ))
        from queen.queue_sources link
        where link.group_id = (select queen.log_group_id_v1(p_queue_id, p_group))
    );
end
$$;
