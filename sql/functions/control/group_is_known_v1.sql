-- group_is_known_v1: whether a queue has a group.
--
-- It is stable, so beside a seek in one statement it tells what was there before the seek.
-- Tables:     queues, log_groups (read)
-- Locks:      none
create or replace function queen.group_is_known_v1(p_group text, p_queue text)
returns boolean
language sql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
    select exists (
        select
        from queen.queues queue, queen.log_group_v1(queue.id, p_group)
        where queue.name = p_queue
    );
$$;
