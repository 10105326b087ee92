-- log_pop_list_v1: one pop of a list of queues. The first entry with work supplies all its
-- messages.
--
-- Parameters: as of log_pop_multi_v1, with an element for each entry
-- Returns:    as log_pop_multi_v1, with the entry's number as claim. The rows end with those of the
--             entry that was served.
--             An earlier entry has none if nothing is pending there. If the group of an entry has
--             moved, that entry's row is the only one.
-- Algorithm:  all queues are created and all groups registered first, so a subscription does not
--             depend on the entries before it.
--             No claim is held for minPopWaitTime, which would keep the lock of its job cursor
--             while the next entry is tried.
-- Tables:     those of log_pop_multi_v1
-- Locks, in order: those of pop_queues_v1 and log_group_register_v1, then those of log_pop_multi_v1
--             for each entry. One that loses a race may keep its job cursor, out of key order. The
--             wait for the next one ends after 0.2 s, before it is a deadlock.
create or replace function queen.log_pop_list_v1(
    p_queues text[],
    p_groups text[],
    p_budgets int[],
    p_max_partitions int[],
    p_lease_seconds int[],
    p_workers text[],
    p_auto_ack boolean[],
    p_sub_modes text[],
    p_sub_froms text[],
    p_conflate boolean[],
    p_widths int[],
    p_most_bytes int,
    p_cut_bytes int,
    p_chosen text[],
    p_retry_widths int[],
    p_must_exist boolean[],
    p_one_in_order boolean[]
)
returns setof queen.pop_result
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_ids uuid[];
    v_moved int[];
    v_registered boolean[];
    v_row queen.pop_result;
    v_served boolean := false;
    i int;
begin
    select found.p_ids, found.p_moved
    into v_ids, v_moved
    from queen.pop_queues_v1(p_queues, p_groups, p_must_exist) as found;
    if v_moved is not null then
        select v_moved[1], '' into v_row.claim, v_row.queue;
        return next v_row;
        return;
    end if;
    v_registered := (queen.log_group_register_v1(
        v_ids, p_groups, p_sub_modes, p_sub_froms, p_conflate, p_workers)).registered;
    for i in
        select u.ord
        from unnest(v_ids, p_groups, v_registered) with ordinality as u (id, name, registered, ord)
        where not u.registered
          or (select w.found from queen.pop_may_have_work_v1(u.id, u.name) as w)
        order by u.ord
    loop
        if not v_registered[i] then
            v_row := null;
            select i, 0, false, false
            into v_row.claim, v_row.retry_after_ms, v_row.held, v_row.blocked;
            return next v_row;
            continue;
        end if;
        for v_row in
            select *
            from queen.log_pop_multi_v1(
                p_queues[i : i], '{null}', p_groups[i : i], p_budgets[i : i],
                p_max_partitions[i : i], p_lease_seconds[i : i], p_workers[i : i],
                p_auto_ack[i : i], p_sub_modes[i : i], p_sub_froms[i : i], p_conflate[i : i], '{0}',
                p_widths[i : i], p_most_bytes, p_cut_bytes, nullif(p_chosen[i : i], '{null}'),
                false, p_retry_widths[i : i], null, p_must_exist[i : i], p_one_in_order[i : i])
        loop
            v_row.claim := i;
            v_served := v_served or v_row.take is not null;
            return next v_row;
        end loop;
        exit when v_served;
    end loop;
end
$$;
