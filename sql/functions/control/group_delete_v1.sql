-- group_delete_v1: group_delete_v3 for hosts of 0.1.0 and 0.2.0.
drop function if exists queen.group_delete_v1(text, text, boolean, uuid);
create or replace function queen.group_delete_v1(p_group text, p_queue text, p_metadata boolean,
                                                 out cursors bigint, out subscriptions bigint)
language sql
as $$
    select d.cursors, d.subscriptions from queen.group_delete_v3(p_group, p_queue, p_metadata, false) as d;
$$;
