-- group_delete_v2: group_delete_v3 for hosts that expect steps. The first step is the last.
create or replace function queen.group_delete_v2(p_group text, p_queue text, p_metadata boolean, p_from text, p_step int,
                                                 out cursors bigint, out subscriptions bigint, out next text,
                                                 out skipped bigint, out redelivered bigint)
language sql
as $$
    select d.cursors, d.subscriptions, null, d.skipped, d.redelivered
    from queen.group_delete_v3(p_group, p_queue, p_metadata, true, p_step) as d;
$$;
