-- group_polls_v1: the long polls of a group that wait on a queue, on all hosts.
--
-- Tables:     those of parked_latest_v1 (read)
-- Locks:      none
create or replace function queen.group_polls_v1(p_queue_id uuid, p_group text)
returns bigint
language sql stable
as $$
    select coalesce(
        sum((counted.latest_by_group -> queen.parked_group_key_v1(p_queue_id, p_group))::int), 0)
    from queen.parked_latest_v1() as counted;
$$;
