-- log_pop_offer_v1: the partitions that a search looks at for a paused or limited group, in place
-- of its whole work list.
--
-- Parameters: p_partition  name; NULL = any
--             p_want       claimable partitions at most; NULL = enough for log_pop_wait_v1 to mend,
--                 whatever the room
-- Returns:    as many claimable partitions as there is room for, and the others that were passed on
--             the way.
--             A partition may occur twice, and a job partition takes no room here. most: the
--             messages that the rate allows; NULL = any number.
-- Algorithm:  a limit lets a backlog grow, so no claim may read all of it. A short list is served
--             oldest first, like any other. A long one is served in rounds, from the hand that
--             log_pop_admit_v1 moves. Rows that are added during a round wait for the next, or a
--             growing list would never bring the hand back.
-- Tables:     queues, log_groups, log_catalog, those of group_room_v1, log_listed_v1 and
--             log_pop_state_v1 (read)
-- Locks:      none
create or replace function queen.log_pop_offer_v1(
    p_queue_id uuid, p_partition text, p_group text, p_now timestamptz, p_want int
)
returns table (partition_id uuid, most int)
language plpgsql stable
rows 10
as $$
declare
    c_short constant int := 200; -- rows of a work list
    v_queue queen.queues;
    v_room record;
    v_left int := c_short;
    v_group_id bigint;
    v_usage queen.group_usage;
    v_claimable boolean;
begin
    -- 1. Find how much room the group's pause and limits leave.
    select * into v_queue from queen.queues where queues.id = p_queue_id;
    if p_want is not null then
        v_room := queen.group_room_v1(v_queue, p_group, p_now);
        if v_room.reason is not null then
            return;
        end if;
        v_left := least(p_want, v_room.places, v_room.messages);
        most := v_room.messages;
    end if;

    -- 2. A pop that names a partition is offered only that.
    if p_partition is not null then
        return query
        select named.id, most from queen.partitions_named_v1(p_queue_id, p_partition) as named (id);
        return;
    end if;

    -- 3. Offer a short work list oldest first.
    select log_groups.id
    into v_group_id
    from queen.log_groups
    where log_groups.queue_id = p_queue_id and log_groups.consumer_group = p_group;
    if not exists (
            select
            from queen.log_unshelved_v1(v_queue, v_group_id, p_now)
            offset c_short
        )
    then
        return query
        select ranked.id, most
        from (
            select listed.id, state.claimable_at,
                   case
                       when state.sure = 0 then 0
                       else row_number()
                               over (order by state.sure = 0, state.claimable_at, listed.id)
                   end as nth
            from (
                select distinct entry.partition_id as id
                from queen.log_unshelved_v1(v_queue, v_group_id, p_now) as entry
            ) as listed
            cross join lateral queen.log_pop_state_v1(v_queue, listed.id, p_group, p_now) as state
        ) as ranked
        where ranked.nth <= v_left or (ranked.claimable_at < p_now) is not true;
        return;
    end if;

    -- 4. Offer a long one from the hand: the rest of this round, its start, then the newer rows.
    v_usage := queen.group_usage_v1(p_queue_id, p_group);
    for partition_id, v_claimable in
        select listed.partition_id, state.claimable_at < p_now and state.sure > 0
        from (
            select entry.*
            from queen.log_listed_v1(
                p_queue_id, v_group_id, v_usage.hand, v_usage.round_end) as entry
            union all
            select entry.*
            from queen.log_listed_v1(p_queue_id, v_group_id, 0, v_usage.hand) as entry
            union all
            select entry.*
            from queen.log_listed_v1(p_queue_id, v_group_id, v_usage.round_end) as entry
        ) as listed
        cross join lateral (
            select computed.claimable_at, computed.sure
            from queen.log_pop_state_v1(v_queue, listed.partition_id, p_group, p_now) as computed
            offset 0
        ) as state
        where listed.shelved_until <= p_now or v_queue.cleared_before is not null
    loop
        return next;
        v_left := v_left - (v_claimable is true)::int;
        exit when v_left <= 0;
    end loop;
end
$$;
