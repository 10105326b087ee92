-- log_delay_shortened_v1: the trigger that lists a queue's shelved cursors again when its messages
-- are due earlier.
--
-- Tables:     log_work (insert), log_groups (read)
-- Locks:      that of log_work_hold_v1
create or replace function queen.log_delay_shortened_v1()
returns trigger
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    perform queen.log_work_hold_v1();
    insert into queen.log_work (queue_id, group_id, partition_id)
    select new.id, g.id, w.partition_id
    from queen.log_groups g, queen.log_listed_v1(g.queue_id, g.id) as w
    where g.queue_id = new.id and w.shelved_until > '-infinity';
    return null;
end
$$;

create or replace trigger log_delay_shortened after update on queen.queues for each row
when (new.delayed_processing < old.delayed_processing or new.window_buffer < old.window_buffer)
execute function queen.log_delay_shortened_v1();
