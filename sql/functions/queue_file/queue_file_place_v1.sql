-- queue_file_place_v1: how an error names a queue of a queue file, or one of its groups.
create or replace function queen.queue_file_place_v1(p_queue text, p_group text)
returns text
language sql stable
as $$
    select format(
        'queue "%s"%s',
        left(queen.name_plain_v1(p_queue), 64), ': group "' || left(p_group, 64) || '"');
$$;
