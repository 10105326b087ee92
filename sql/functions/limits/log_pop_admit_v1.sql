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
    for v_group in
        select (array_agg(q))[1] as queue,
               u.name,
               row_number() over (order by min(u.rank)) as nth,
               array_agg(u.rank order by u.claim, u.rank) as ranks,
               array_agg(
                   least(
                       p_budgets[u.claim], case when m.conflation then 1 end,
                       greatest(
                           p.last_offset - greatest(c.committed, p.log_start - 1),
                           (c.jobs_floor < 'infinity')::int))::int
                   order by u.claim,
                   u.rank) as wanted
        from (
            select t.*, p_groups[t.claim] as name
            from unnest(p_claims, p_partition_ids) with ordinality as t (claim, id, rank)
        ) as u
        cross join lateral queen.log_partition_v1(u.id) as p
        cross join lateral queen.log_cursor_v1(u.id, u.name) as c
        cross join lateral (select x from queen.queues x where x.id = p.queue_id limit 1) as k (q)
        left join queen.consumer_groups_metadata m
            on m.queue_id = p.queue_id and m.consumer_group = u.name
        where queen.claim_is_restricted_v1(q, u.name)
        group by p.queue_id, u.name
    loop
        foreach v_rank in array v_group.ranks loop
            v_caps[v_rank] := 0;
        end loop;
        continue when v_group.nth > c_most_turns;
        v_room := queen.group_admit_v1(v_group.queue, v_group.name);
        v_usage := v_room.usage;
        continue when v_usage is null;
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
        select w.position, w.position > v_usage.hand and w.position <= v_usage.round_end as in_round
        into v_listed
        from queen.log_work w
        where w.partition_id = v_searched
          and w.group_id = (
              select g.id
              from queen.log_groups g
              where g.queue_id = v_usage.queue_id and g.consumer_group = v_group.name
          )
        order by in_round desc, w.position
        limit 1;
        v_usage.hand := coalesce(v_listed.position, v_usage.hand);
        if not v_listed.in_round then
            v_usage.round_end := (select s.last_value from queen.log_work_position_seq s);
        end if;
        perform queen.group_usage_put_v1(v_usage);
    end loop;

    select array_agg(u.claim order by u.rank), array_agg(u.id order by u.rank),
           array_agg(u.cap order by u.rank)
    into claims, partition_ids, caps
    from unnest(p_claims, p_partition_ids, v_caps) with ordinality as u (claim, id, cap, rank)
    where u.cap is distinct from 0;
end
$$;
