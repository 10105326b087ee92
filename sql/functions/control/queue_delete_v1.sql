-- queue_delete_v1: deletes a queue with everything it holds.
--
-- Parameters: p_queue  name
-- Returns:    whether there was something of it; timers may be all there is, and would create it
-- Algorithm:  its partitions are out of reach with the queue's row. Deleting them all takes long, and pushes to
--             this queue would wait for it, and others behind them. So all but a small queue
--             is left to log_deleted_purge_v1.
-- Tables:     queues, log_groups, consumer_groups_metadata, log_timers (delete), those of log_deleted_queue_v1 and
--             log_deleted_attached_v1
-- Locks, in order: its log_timers ascending by timer_key, the queues row FOR UPDATE (no partition is
--             created meanwhile), its log_groups, those of the two functions.
create or replace function queen.queue_delete_v1(p_queue text)
returns boolean
language plpgsql
as $$
declare
    v_timers boolean;
    v_id uuid;
begin
    perform 1 from queen.log_timers t where t.queue = p_queue order by t.timer_key for update;
    delete from queen.log_timers t where t.queue = p_queue and queen.storage_pace_v1(length(t.blob));
    v_timers := found;
    delete from queen.queues q where q.name = p_queue returning q.id into v_id;
    if not found then
        perform queen.await_standby_v1();
        return v_timers;
    end if;
    if not exists (select from queen.log_catalog_page_v1(v_id, '', 1, 100)) then
        perform queen.log_deleted_attached_v1(queen.log_deleted_queue_v1(v_id), 1000);
    end if;
    return true;
end
$$;
