-- job_subscribers_v1: the groups that have a place among a queue's jobs: those that are subscribed,
-- and those that a seek has given a cursor.
--
-- Returns:    is_absent  of cursor_is_absent_v1, in the job partition
-- Tables:     log_groups, log_catalog, log_partitions, log_consumers, those of cursor_is_absent_v1
--             (read)
-- Locks:      none
create or replace function queen.job_subscribers_v1(p_queue_id uuid)
returns table (member queen.log_groups, is_absent boolean)
language sql stable
as $$
    select subscriber,
           queen.group_is_absent_v1(p_queue_id, subscriber.consumer_group)
           and not exists (
               select
               from queen.log_partition_v1(queen.job_partition_of_v1(p_queue_id)) as jobs,
                    queen.present_cursors_v1(row(jobs.*)) as present
               where present.group_id = subscriber.id
           )
    from queen.log_groups subscriber
    where subscriber.queue_id = p_queue_id
      and (subscriber.cursors_from is not null
           or (
               select consumer.epoch >= subscriber.id
               from queen.log_cursor_v1(
                   queen.job_partition_of_v1(p_queue_id), subscriber.consumer_group) as consumer
           ));
$$;
