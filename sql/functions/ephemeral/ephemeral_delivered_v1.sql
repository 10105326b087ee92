-- ephemeral_delivered_v1: the sequence number up to which a group has received a partition ('' =
-- all).
--
-- Returns:    one row; it is a set so that PostgreSQL inlines it
-- Tables:     ephemeral_cursors (read)
-- Locks:      none
create or replace function queen.ephemeral_delivered_v1(p_id uuid, p_group text, p_partition text)
returns table (seq bigint)
language sql stable
as $$
    select greatest(
        0,
        (
            select c.delivered
            from queen.ephemeral_cursors c
            where c.queue_id = p_id and c.partition = '' and c.consumer_group = p_group
        ),
        (
            select c.delivered
            from queen.ephemeral_cursors c
            where c.queue_id = p_id and c.partition = p_partition and c.consumer_group = p_group
        ));
$$;
