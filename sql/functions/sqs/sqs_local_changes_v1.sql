-- sqs_local_changes_v1: the pending changes of a queue that this transaction has created, if there
-- is only one host.
--
-- Returns:    their ids, for queue_changes_confirm_v1; NULL = queue_changes_pending_v1 decides
-- Algorithm:  no worker has looked up a new queue, so only the lists of job queues lack it.
--             A host reports when it starts, and then each minute. Hosts of the same name differ by
--             their sessions.
--             It is volatile in order to see what the calling statement has recorded.
-- Tables:     queues, queue_changes, metrics_last (read)
-- Locks:      none
create or replace function queen.sqs_local_changes_v1(p_queue text)
returns uuid[]
language sql volatile
as $$
    select array_agg(c.id)
    from queen.queue_changes c
    where c.queue_hash = hashtextextended(p_queue, 0)
      and exists (select from queen.queues q where q.name = p_queue and q.created_at = now())
      and (
          select count(*)
          from queen.metrics_last l
          where l.taken_at > now() - interval '3 minutes'
      ) = 1
      and (
          select count(*)
          from pg_stat_activity a
          where a.datname = current_database() and a.application_name like 'queen-timers %'
      ) <= 1
    having count(*) = 1; -- another one belongs to an earlier queue of that name
$$;
