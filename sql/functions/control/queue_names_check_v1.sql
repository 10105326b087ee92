-- queue_names_check_v1: refuses to create a queue whose name starts or ends with white space,
-- because it would look like another. A queue that exists keeps its name.
--
-- Parameters: p_queues  stored names
-- Raises:     SQLSTATE 22023
-- Algorithm:  it compares the bytes of UTF-8, because the database's encoding may be SQL_ASCII.
--             A push or pop does not call it: the spool accepts pushes without knowing the queues.
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queue_names_check_v1(p_queues text[])
returns void
language plpgsql stable
as $$
declare
    -- The spaces and line ends of Unicode, the zero width space and the byte order mark.
    c_space constant text :=
        '(0[9a-d]|20|c2(85|a0)|e19a80|e280(8[0-9ab]|a[89f])|e2819f|e38080|efbbbf)';
    v_name text;
begin
    select plain.name
    into v_name
    from unnest(p_queues) as given (name), queen.name_plain_v1(given.name) as plain (name)
    where encode(convert_to(plain.name, 'UTF8'), 'hex') ~ format('^%1$s|%1$s$', c_space)
      and not exists (select from queen.queues where queues.name = given.name);
    if found then
        raise exception 'queue %: the name of a new queue must have no white space at its start '
            'or end',
            to_json(left(v_name, 64))
            using errcode = '22023';
    end if;
end
$$;
