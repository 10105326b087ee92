-- queue_size_limited_v1: the trigger that voids a queue's stored count when maxSize is turned on.
--
-- Algorithm:  a write that is under way records no addition, and the first count may not see it.
--             So the counts of the next second expire at its end, before a configure call answers.
--             queue_size_v1 repeats that until all such writes have ended.
--             A queue that this transaction has created has no such write.
-- Tables:     queue_sizes (delete, insert)
-- Locks:      those rows
create or replace function queen.queue_size_limited_v1()
returns trigger
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
begin
    delete from queen.queue_sizes where queue_sizes.queue_id = new.id;
    insert into queen.queue_sizes (
        queue_id, pending, pushed, counted_at, shared_until, expires_at, limited_at)
    select new.id, 0, 0, c_now, c_now, c_now + interval '1 second', c_now
    where new.created_at <> now();
    return null;
end
$$;

create or replace trigger queue_size_limited after update on queen.queues for each row
when (new.max_size > 0 and old.max_size <= 0)
execute function queen.queue_size_limited_v1();
