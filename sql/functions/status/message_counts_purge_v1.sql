-- message_counts_purge_v1: forgets the counters of deleted queues and groups.
--
-- Tables:     message_counts (delete), queues, log_groups (read)
-- Locks:      the rows deleted, SKIP LOCKED
create or replace function queen.message_counts_purge_v1()
returns void
language sql
as $$
    delete from queen.message_counts gone
    where gone.ctid = any (array(
        select counts.ctid
        from queen.message_counts counts
        where not exists (select from queen.queues where queues.id = counts.queue_id)
           or counts.group_id <> 0
               and not exists (select from queen.log_groups where log_groups.id = counts.group_id)
        for update skip locked
    ));
$$;
