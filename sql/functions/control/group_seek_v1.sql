-- group_seek_v1: group_seek_v2 for hosts of 0.1.0 and 0.2.0. It returns the number of cursors.
create or replace function queen.group_seek_v1(p_group text, p_queue text, p_partition text,
                                               p_to_end boolean, p_timestamp text)
returns bigint
language sql
as $$
    select cursors from queen.group_seek_v2(p_group, p_queue, p_partition, p_to_end, p_timestamp);
$$;
