-- group_pause_v1: pauses or resumes a group in a queue. The group need not exist.
--
-- Returns:    whether that changed anything, or would in a dry run; NULL = no such queue
-- Raises:     22023 if the queue has too many paused groups
-- Tables:     queues (update)
-- Locks:      the queues row FOR NO KEY UPDATE, for which no push or claim waits
create or replace function queen.group_pause_v1(
    p_group text, p_queue text, p_paused boolean, p_dry_run boolean
)
returns boolean
language plpgsql
as $$
declare
    c_most constant int := 1000; -- every claim in the queue reads the names
    v_id uuid;
    v_groups text[];
begin
    select q.id, coalesce(q.paused_groups, '{}')
    into v_id, v_groups
    from queen.queues q
    where q.name = p_queue and queen.scope_has_v1(q.name)
    for no key update;
    if not found then
        return null;
    elsif (p_group = any (v_groups)) = p_paused then
        perform queen.await_standby_v1();
        return false;
    elsif p_paused and cardinality(v_groups) >= c_most then
        raise exception 'consumerGroup cannot be paused: the queue has % paused groups, '
            'which is the limit',
            c_most
            using errcode = '22023';
    end if;
    update queen.queues q
    set paused_groups = case
        when p_paused then v_groups || p_group
        else nullif(array_remove(v_groups, p_group), '{}')
    end
    where q.id = v_id and not p_dry_run;
    return true;
end
$$;
