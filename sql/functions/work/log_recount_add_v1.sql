-- log_recount_add_v1: tells the keeper that a partition has lost messages, if it counts the bytes
-- of that queue (sql/functions/retention/README.md).
--
-- Algorithm:  the lock keeps a count from starting between this look and the caller's commit.
-- Tables:     queue_bytes (read), log_recounts (insert)
-- Locks:      advisory (shared); its exclusive holder waits for no other lock without a limit
create or replace function queen.log_recount_add_v1(p_queue_id uuid, p_partition_id uuid)
returns void
language plpgsql
as $$
begin
    perform pg_advisory_xact_lock_shared(hashtextextended('queen.queue_bytes', 42));
    insert into queen.log_recounts (queue_id, partition_id)
    select p_queue_id, p_partition_id
    from queen.queue_bytes_v1(p_queue_id);
end
$$;
