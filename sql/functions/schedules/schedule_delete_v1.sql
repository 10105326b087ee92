-- schedule_delete_v1: deletes a schedule. It waits for a tick that is being pushed, so none follows
-- its commit.
--
-- Parameters: p_if_match, p_if_none_match  as for schedule_meets_v1
-- Returns:    whether there was one; NULL = a condition fails
-- Tables:     schedules (delete)
-- Locks:      its row
create or replace function queen.schedule_delete_v1(
    p_queue text, p_key text, p_if_match text, p_if_none_match text
)
returns boolean
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_updated_at timestamptz;
begin
    select s.updated_at
    into v_updated_at
    from queen.schedules s
    where s.queue = p_queue and s.key = p_key
    for update;
    if not queen.schedule_meets_v1(v_updated_at, p_if_match, p_if_none_match) then
        return null;
    elsif v_updated_at is not null then
        delete from queen.schedules s where s.queue = p_queue and s.key = p_key;
        return true;
    end if;
    perform queen.await_standby_v1();
    return false;
end
$$;
