-- ephemeral_readers_v1: the groups that subscribe to a partition, and how far each has received it.
--
-- Returns:    partition names one of the group's cursor rows
-- Tables:     ephemeral_cursors (read)
-- Locks:      none
create or replace function queen.ephemeral_readers_v1(p_id uuid, p_partition text)
returns table (consumer_group text, partition text, delivered bigint)
language sql stable
as $$
    select c.consumer_group, min(c.partition), max(c.delivered)
    from queen.ephemeral_cursors c
    where c.queue_id = p_id and c.partition in ('', p_partition)
    group by c.consumer_group;
$$;
