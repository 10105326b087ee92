-- state_edges_v1: the offsets at which a cursor may give a message another state than the message
-- before it. They may repeat, or be NULL.
--
-- Algorithm:  it has every bound of the cursor with which message_state_v1 compares an offset.
create or replace function queen.state_edges_v1(
    p_cursor queen.log_consumers, p_committed bigint, p_now timestamptz
)
returns table (edge bigint)
language sql stable
as $$
    select unnest(array[
        p_committed + 1, consumer.leased_upto + 1, consumer.expired_upto + 1,
        consumer.failing, consumer.failing + 1, consumer.pausing, consumer.pausing + 1])
    from queen.cursor_state_v1(p_cursor, p_committed, p_now) as consumer
    union all
    select unnest(array[lower(skipped.offsets), upper(skipped.offsets)])
    from (
        select unnest(queen.cursor_skipped_v1(p_cursor, p_committed, early.upto))
        from (values (null), (p_committed)) as early (upto)
    ) as skipped (offsets);
$$;
