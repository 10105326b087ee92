-- workers_purge_v1: forgets workers that are gone, and the polls of deleted groups.
--
-- Tables:     workers, worker_queues, list_polls (delete), log_groups (read)
-- Locks:      the rows deleted, SKIP LOCKED
create or replace function queen.workers_purge_v1()
returns void
language sql
as $$
    delete from queen.workers w where w.key = any (array(
        select x.key from queen.workers x
        where x.seen_at < now() - case x.state when 'stopped' then interval '5 minutes' else interval '1 day' end
        for update skip locked));
    delete from queen.list_polls p where p.ctid = any (array(
        select x.ctid from queen.list_polls x
        where not exists (select from queen.log_groups g
                          where g.queue_id = x.queue_id and g.consumer_group = x.consumer_group)
        for update skip locked));
$$;
