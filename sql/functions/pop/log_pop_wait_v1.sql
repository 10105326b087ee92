-- log_pop_wait_v1: after a claim that got nothing: when may there be something?
--
-- Parameters: p_queue_ids, p_partition (NULL = any), p_group
--             p_after, p_upto  as of log_pop_pending_v2; NULL = no bound
-- Returns:    milliseconds, at least 20; 0 = cursor rows were missing and are being made; NULL = nothing is
--             pending; 5 = a pop with autoAck is having its turn (log_auto_ack_turn_runs_v1)
-- Algorithm:  the earliest claimable_at of log_pop_pending_v2; what is claimable already is locked by
--             another call right now: 20 ms. On the way, missing cursors are made, a new group is seeded a step
--             further, a cursor whose pending segments were all deleted is sealed to last_offset, and finished
--             rows leave the list if there are many. So a list stays short while the keeper is busy with others.
--             Held cursors are shelved if there are many.
-- Tables:     those of log_pop_pending_v2 (read), log_consumers (update), those of the functions called
-- Locks:      log_groups, log_partitions and log_consumers, all SKIP LOCKED. None when nothing is to be mended.
create or replace function queen.log_pop_wait_v1(p_queue_ids uuid[], p_partition text, p_group text,
                                                 p_after bigint default null, p_upto bigint default null)
returns int
language plpgsql
as $$
declare
    c_soon constant int := 20;       -- ms
    c_turn constant int := 5;        -- ms
    c_seeding constant int := 100;   -- ms
    c_most constant int := 250;      -- partitions that one call mends
    v_now constant timestamptz := clock_timestamp();
    v_at timestamptz;
    v_missing uuid[];
    v_missing_queues uuid[];
    v_gone uuid[];
    v_finished uuid[];
    v_held uuid[];
    v_seeding bigint;                -- a group's id
    v_lags boolean;
    v_turn_runs boolean;
begin
    -- The seeding is read before the list, or a step that commits in between would be seen in neither.
    if p_partition is null then
        select case when g.seeding then g.id end,
               g.seeding and (select queen.log_seed_lags_v1(w, p_group) from queen.log_walks w
                              where w.queue_id = g.queue_id and w.group_id = g.id) is true
        into v_seeding, v_lags
        from unnest(p_queue_ids) as u (id), queen.log_group_v1(u.id, p_group) as g
        where g.seeding or (select true from queen.log_listed_v1(u.id, g.id) limit 1)
        order by 2 desc, 1 limit 1;
        if not found then
            return null;
        end if;
    end if;

    select least(min(k.claimable_at),
                 (select min(n.due_at)
                  from unnest(p_queue_ids) as u (id), queen.log_group_v1(u.id, p_group) as g,
                       queen.log_shelf_next_v1(g.id, v_now) as n
                  where p_partition is null)),
           array_agg(k.partition_id) filter (where k.missing),
           array_agg(distinct k.queue_id) filter (where k.missing),
           array_agg(k.partition_id) filter (where k.behind and k.claimable_at is null),
           array_agg(k.partition_id) filter (where k.finished),
           array_agg(k.partition_id) filter (where k.claimable_at > k.shelve_after),
           bool_or(queen.log_auto_ack_turn_runs_v1(k.partition_id, p_group, v_now))
               filter (where queen.lease_is_of_auto_ack_v1(k.holder))
    into v_at, v_missing, v_missing_queues, v_gone, v_finished, v_held, v_turn_runs
    from (select * from queen.log_pop_pending_v2(p_queue_ids, p_partition, p_group, v_now, coalesce(p_after, 0),
                                                 coalesce(p_upto, 9223372036854775807)) offset 0) as k;

    if v_gone is not null then
        update queen.log_consumers c
        set committed = t.last_offset
        from (select l.place, p.last_offset
              from unnest(v_gone[1 : c_most]) as u (id)
              cross join lateral queen.log_partition_v1(u.id) as p
              cross join lateral queen.log_cursor_row_v1(u.id, p_group) as r
              cross join lateral (
                  select x.ctid as place from queen.log_consumers x
                  where x.ctid = r.place and p.last_offset > x.committed
                    and coalesce((select s.end_offset from queen.log_segments s
                                  where s.partition_id = p.id
                                  order by s.base_offset desc limit 1), -1) <= x.committed
                  for update skip locked) as l) as t
        where c.ctid = t.place;
    end if;
    if queen.log_pop_is_untidy_v1(0, cardinality(v_finished)) then
        perform queen.log_settle_v1(v_finished[1 : c_most]);
    end if;
    if queen.log_pop_is_untidy_v1(0, 0, cardinality(v_held)) then
        perform queen.log_shelve_v1(v_held[1 : 4 * c_most], p_group);
    end if;
    if v_missing is not null then
        v_missing := v_missing[1 : 4 * c_most];
        perform queen.log_cursors_make_v1(t.locked, v_missing)
        from (select g as locked from queen.log_groups g
              where g.queue_id = any (v_missing_queues) and g.consumer_group = p_group and g.cursors_from is not null
              for no key update skip locked) as t;
        perform queen.log_cursors_clear_v1(v_missing, array_fill(p_group, array[cardinality(v_missing)]), false)
        where exists (select from queen.queues q where q.id = any (v_missing_queues) and q.cleared_before is not null);
        return 0;
    end if;

    if v_seeding is not null and (v_at < v_now) is not true then
        if queen.log_group_seed_v1(v_seeding) > 0 or v_lags then
            return 0;
        end if;
        v_at := least(v_at, v_now + c_seeding * interval '1 millisecond');
    end if;
    return case when v_turn_runs then c_turn
                when v_at is not null
                then least(greatest(ceil(1000 * extract(epoch from v_at - v_now)), c_soon), 2147483647)::int end;
end
$$;
