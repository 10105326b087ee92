-- queue_readers_v1: the groups that somebody has used on a queue.
--
-- An absent group is left out unless it had a seek, so that it does not keep a new queue from
-- getting its first options.
-- Tables:     log_groups, those of group_is_absent_v1 (read)
-- Locks:      none
create or replace function queen.queue_readers_v1(p_queue_id uuid)
returns setof queen.log_groups
language sql stable
as $$
    select reader.*
    from queen.log_groups reader
    where reader.queue_id = p_queue_id
      and (reader.sought_at is not null
           or not queen.group_is_absent_v1(p_queue_id, reader.consumer_group));
$$;
