-- queue_filter_check_v1: turns back a call about a filtered group that has named the source.
--
-- Returns:    p_queue
-- Raises:     QP003
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.queue_filter_check_v1(p_queue text, p_group text)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    if p_group <> '' and (
        select p_group = any (queues.filtered_groups) from queen.queues where queues.name = p_queue
    ) then
        raise exception 'the group is filtered' using errcode = 'QP003';
    end if;
    return p_queue;
end
$$;
