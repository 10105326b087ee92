-- reader_leave_v1: ends a queue's intake from one source after the messages that it holds so far.
--
-- Parameters: p_old  the reader while it still lists the source
-- Algorithm:  a reader that is behind keeps its place, until reader_settle_v1 deletes that.
-- Tables:     queue_sources (update), those of the functions called
-- Locks:      those of the functions called. The caller holds that of readers_turn_v1.
create or replace function queen.reader_leave_v1(p_link queen.queue_sources, p_old queen.queues)
returns void
language plpgsql
as $$
begin
    if queen.reader_rule_keep_v1(p_link.group_id, p_old) then
        update queen.queue_sources link
        set is_leaving = true, condition_version = link.condition_version + 1
        where link.group_id = p_link.group_id;
    else
        perform queen.reader_unlink_v1(p_link);
    end if;
end
$$;
