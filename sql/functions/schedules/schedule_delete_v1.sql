-- schedule_delete_v1: deletes a schedule. It waits for a tick that is being pushed, so none follows its commit.
--
-- Returns:    whether there was one
-- Tables:     schedules (delete)
-- Locks:      its row
create or replace function queen.schedule_delete_v1(p_queue text, p_key text)
returns boolean
language plpgsql
set enable_seqscan = off
as $$
begin
    delete from queen.schedules s where s.queue = p_queue and s.key = p_key;
    if found then
        return true;
    end if;
    perform queen.await_standby_v1();
    return false;
end
$$;
