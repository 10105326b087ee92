-- job_groups_v1: the groups that read a queue's jobs: those that are subscribed, and those that a
-- seek has given a cursor.
--
-- Tables:     log_groups, log_catalog, log_consumers (read)
-- Locks:      none
create or replace function queen.job_groups_v1(p_queue_id uuid)
returns setof queen.log_groups
language sql stable
as $$
    select g.*
    from queen.log_groups g
    where g.queue_id = p_queue_id
      and (g.cursors_from is not null
           or (
               select c.epoch >= g.id
               from queen.log_cursor_v1(
                   queen.job_partition_of_v1(p_queue_id), g.consumer_group) as c
           ));
$$;
