-- configure_deletes_v1: the messages that a change of options, not stored yet, would delete.
--
-- Returns:    an entry of a dry run's `deletes`, if the queue would or may lose some
-- Tables:     those of the functions that it calls (read)
-- Locks:      none
create or replace function queen.configure_deletes_v1(p_old queen.queues, p_new queen.queues)
returns setof jsonb
language sql stable
as $$
    select jsonb_build_object(
        'queue', queen.name_plain_v1(p_new.name),
        'messages', greatest(stored.messages, unread.messages),
        'unread', unread.messages,
        'exact', stored.is_exact and unread.is_exact)
    from queen.queue_change_deletes_v1(p_old, p_new) as stored
    cross join queen.queue_change_loss_v1(p_old, p_new) as unread
    where stored.messages + unread.messages > 0 or not (stored.is_exact and unread.is_exact);
$$;
