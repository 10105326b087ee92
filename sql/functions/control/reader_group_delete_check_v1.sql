-- reader_group_delete_check_v1: refuses the deletion of a group that is a reading queue's place.
--
-- Raises:     SQLSTATE 42710, which a worker answers with 409
-- Tables:     queue_sources, queues (read)
-- Locks:      none
create or replace function queen.reader_group_delete_check_v1(p_group_id bigint)
returns void
language plpgsql
as $$
declare
    v_reader text;
begin
    select reader.name
    into v_reader
    from queen.queue_sources link
    join queen.queues reader on reader.id = link.reader_id
    where link.group_id = p_group_id;
    if queen.name_is_filter_v1(v_reader) then
        raise exception 'this group is the place of a filtered group, and goes with that group'
            using errcode = '42710';
    elsif found then
        raise exception 'this group is the place of the reading queue "%"; to end its intake, '
            'remove the source from its option from; to skip its backlog, seek the group to the '
            'end',
            left(queen.name_plain_v1(v_reader), 64)
            using errcode = '42710';
    end if;
end
$$;
