-- log_wakeup_add_v1: the trigger that records a new or changed queue, and the seek or removal of a
-- group.
--
-- Tables:     log_wakeups (insert)
-- Locks:      none
create or replace function queen.log_wakeup_add_v1()
returns trigger
language plpgsql
as $$
begin
    if tg_table_name = 'queues' then
        insert into queen.log_wakeups (queue_id) values (new.id);
    else
        insert into queen.log_wakeups (queue_id, group_id) values (old.queue_id, old.id);
    end if;
    return null;
end
$$;

create or replace trigger queue_changed after insert or update on queen.queues for each row
execute function queen.log_wakeup_add_v1();
create or replace trigger group_changed after delete or update of id, sought_at on queen.log_groups
for each row execute function queen.log_wakeup_add_v1();
