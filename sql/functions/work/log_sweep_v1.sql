-- log_sweep_v1: one bounded step of the keeper's rounds through log_work.
--
-- Parameters: p_rows  examined at a time; p_ms  for how long, while none of them can be removed
-- Returns:    rows removed; 0 = the keeper may pause
-- Algorithm:  a row that stays gets a new position once many others have come and gone since. The
--             floor follows, so readers skip the deleted rows that an open snapshot keeps.
-- Tables:     log_sweeps (delete, insert), those of log_settle_v1, log_work_renew_v1 and
--             log_work_floor_v1
-- Locks:      those of log_settle_v1
create or replace function queen.log_sweep_v1(p_rows int, p_ms int)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_until constant timestamptz := clock_timestamp() + p_ms * interval '1 millisecond';
    v_before queen.log_sweeps;
    v_state queen.log_sweeps;
    v_drawn bigint;
    v_old bigint;
    v_ids uuid[];
    v_removed bigint := 0;
begin
    if not queen.log_sweep_turn_v1() then
        return 0;
    end if;
    select *
    into v_before
    from queen.log_sweeps s
    order by s.generation desc
    limit 1;
    v_state := v_before;
    select s.last_value into v_drawn from queen.log_work_position_seq s;
    select v_drawn - 10000 - 4 * greatest(c.reltuples, 0)
    into v_old
    from pg_class c
    where c.oid = 'queen.log_work'::regclass;
    if v_state.hand = 0 then
        v_state.floor := queen.log_work_floor_v1(v_state.floor);
        v_state.upto := v_drawn;
    end if;
    loop
        select array_agg(distinct w.partition_id),
               case when count(*) = p_rows then max(w.position) else 0 end
        into v_ids, v_state.hand
        from (
            select x.partition_id, x.position
            from queen.log_work x
            where x.position > 0
              and x.position between greatest(v_state.hand + 1, v_state.floor) and v_state.upto
            order by x.position
            limit p_rows
        ) as w;
        exit when v_ids is null;
        v_removed := queen.log_settle_v1(v_ids);
        v_removed := v_removed + queen.log_work_renew_v1(v_ids, v_old);
        exit when v_removed > 0 or v_state.hand = 0 or clock_timestamp() > c_until;
    end loop;
    if (v_state.floor, v_state.hand) <> (v_before.floor, v_before.hand) then
        update queen.log_sweeps s
        set generation = s.generation + 1,
            floor = v_state.floor,
            hand = v_state.hand,
            upto = v_state.upto
        where s.generation = v_state.generation;
    end if;
    return v_removed;
end
$$;
