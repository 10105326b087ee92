-- queue_changes_pending_v1: the changes of these queues that some worker may not know yet.
--
-- Returns:    their ids, for queue_changes_confirm_v1; NULL = there are none, so the caller need
--             not wait
-- Algorithm:  one wait serves every change before it. So the result also has some changes of other
--             queues, whose callers may never confirm them.
--             It is volatile in order to see what the calling statement has recorded, or has waited
--             for.
-- Tables:     queue_changes (read)
-- Locks:      none
create or replace function queen.queue_changes_pending_v1(p_queues text[])
returns uuid[]
language plpgsql volatile
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_own constant uuid[] := array(
        select c.id
        from queen.queue_changes c
        where c.queue_hash = any (array(select hashtextextended(unnest(p_queues), 0)))
    );
begin
    if c_own = '{}' then
        return null;
    end if;
    return array(
        select unnest(c_own)
        union
        (select c.id from queen.queue_changes c order by c.id limit 1000)
    );
end
$$;
