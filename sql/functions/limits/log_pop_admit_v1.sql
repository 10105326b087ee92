-- log_pop_admit_v1: cuts the partitions that claims have taken to the room of their groups.
--
-- Parameters: p_claims, p_partition_ids  the rows of log_pop_take_v1, aligned
--             p_partitions (name; NULL = any), p_groups, p_budgets  by claim number
-- Returns:    the rows that may be served, in their order. caps: messages at most; NULL = the queue
--             has no limit.
-- Algorithm:  the search has seen the room without a lock. Here it is counted again in the group's
--             turn, and dealt out claim by claim.
--             A row whose group has no room, or is another call's turn, is left out.
--             log_pop_charge_v1 records what was served.
-- Tables:     queues, consumer_groups_metadata, log_partitions, log_consumers, log_work (read),
--             group_usage (insert, update)
-- Locks:      those of group_admit_v1: never waits
create or replace function queen.log_pop_admit_v1(
    p_claims int[],
    p_partition_ids uuid[],
    p_partitions text[],
    p_groups text[],
    p_budgets int[],
    out claims int[],
    out partition_ids uuid[],
    out caps int[]
)
language plpgsql
as $$
declare
    c_most_turns constant int := 200; -- PostgreSQL has room for a limited number of locks
    v_caps int[] := array_fill(null::int, array[cardinality(p_claims)]);
    v_group record;
    v_usage queen.group_usage;
    v_room record;
    v_rank int;
    v_searched uuid; -- the last partition that a search has found
    v_listed record; -- its row in the work list
begin
    -- 1. Gather the rows by queue and group, with the messages that each row could serve.
    --    Only restricted groups are looked at.
    for v_group in
        select (array_agg(queue_row))[1] as queue,
               taken.name,
               row_number() over (order by min(taken.rank)) as nth,
               array_agg(taken.rank order by taken.claim, taken.rank) as ranks,
               array_agg(
                   least(
                       p_budgets[taken.claim], case when subscription.conflation then 1 end,
                       greatest(
                           part.last_offset - greatest(consumer.committed, part.log_start - 1),
                           (consumer.jobs_floor < 'infinity')::int))::int
                   order by taken.claim, taken.rank) as wanted
        from (
            select given.*, p_groups[given.claim] as name
            from unnest(p_claims, p_partition_ids) with ordinality as given (claim, id, rank)
        ) as taken
        cross join lateral queen.log_partition_v1(taken.id) as part
        cross join lateral queen.log_cursor_v1(taken.id, taken.name) as consumer
        cross join lateral (
            select queues from queen.queues where queues.id = part.queue_id limit 1
        ) as owning (queue_row)
        left join queen.consumer_groups_metadata subscription
            on subscription.queue_id = part.queue_id and subscription.consumer_group = taken.name
        where queen.claim_is_restricted_v1(queue_row, taken.name)
        group by part.queue_id, taken.name
    loop
        -- 2. Take the group's turn, and count its room. Without the turn, its rows get nothing.
        foreach v_rank in array v_group.ranks loop
            v_caps[v_rank] := 0;
        end loop;
        continue when v_group.nth > c_most_turns;
        v_room := queen.group_admit_v1(v_group.queue, v_group.name);
        v_usage := v_room.usage;
        continue when v_usage is null;

        -- 3. Deal out the room, claim by claim.
        v_searched := null;
        for i in 1 .. cardinality(v_group.ranks) loop
            exit when v_room.places = 0 or v_room.messages = 0;
            v_rank := v_group.ranks[i];
            v_caps[v_rank] := greatest(least(v_group.wanted[i], v_room.messages), 0);
            v_room.messages := v_room.messages - v_caps[v_rank];
            v_room.places := v_room.places - 1;
            if v_room.places is not null then
                v_usage.leased := v_usage.leased || p_partition_ids[v_rank];
            end if;
            if p_partitions[p_claims[v_rank]] is null then
                v_searched := p_partition_ids[v_rank];
            end if;
        end loop;

        -- 4. Record where the next search of the work list continues. A position outside the
        --    current round starts a new round.
        select log_work.position,
               log_work.position > v_usage.hand
                   and log_work.position <= v_usage.round_end as in_round
        into v_listed
        from queen.log_work
        where log_work.partition_id = v_searched
          and log_work.group_id = (
              select log_groups.id
              from queen.log_groups
              where log_groups.queue_id = v_usage.queue_id
                and log_groups.consumer_group = v_group.name
          )
        order by in_round desc, log_work.position
        limit 1;
        v_usage.hand := coalesce(v_listed.position, v_usage.hand);
        if not v_listed.in_round then
            v_usage.round_end := (
                select positions.last_value from queen.log_work_position_seq positions
            );
        end if;
        perform queen.group_usage_put_v1(v_usage);
    end loop;

    -- 5. Leave out the rows that got no room.
    select array_agg(capped.claim order by capped.rank), array_agg(capped.id order by capped.rank),
           array_agg(capped.cap order by capped.rank)
    into claims, partition_ids, caps
    from unnest(p_claims, p_partition_ids, v_caps) with ordinality as capped (claim, id, cap, rank)
    where capped.cap is distinct from 0;
end
$$;
