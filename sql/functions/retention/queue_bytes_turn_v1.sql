-- queue_bytes_turn_v1: whether this transaction may start or end the count of a queue's bytes.
-- It may not while another has called log_recount_add_v1.
--
-- Locks:      advisory (try)
create or replace function queen.queue_bytes_turn_v1()
returns boolean
language sql
as $$
    select pg_try_advisory_xact_lock(hashtextextended('queen.queue_bytes', 42));
$$;
