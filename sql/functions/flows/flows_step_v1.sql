-- flows_step_v1: finds the jobs that have ended, and releases held jobs. The caller then fires the
-- timers.
--
-- Parameters: p_paced  look for ended jobs at most every 50 ms, however often other timers begin a
--                 round.
--                 A hurry shortens that time.
-- Returns:    when the next step is due, unless flows_hurry_at_v1 is sooner; NULL = there are no
--             flows
-- Tables:     system_state (read), those of the functions called
-- Locks, in order: advisory (tried), those of the functions called. It never waits.
create or replace function queen.flows_step_v1(p_paced boolean)
returns timestamptz
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
set enable_incremental_sort = off
as $$
declare
    c_interval constant interval := queen.flows_interval_v1();
    c_began constant timestamptz := clock_timestamp();
    c_looked constant timestamptz := to_timestamp(
        nullif(current_setting('queen.flows_looked', true), '')::float8);
    v_next timestamptz := c_began + c_interval;
    v_now timestamptz;
    v_wakeups queen.flow_agenda[];
    v_checks queen.flow_agenda[];
    v_keys text[];
    v_idle_keys text[];
    v_is_behind boolean;
begin
    if (
            select true
            from queen.flow_lists l
            order by l.name desc, l.written_at desc
            limit 1
        ) is null
    then
        if not (exists (select from queen.flow_queues_v1())
                or exists (select from queen.flow_changes_v1())
                or exists (select from queen.flow_arrivals_v1()))
        then
            return null;
        end if;
    end if;
    if not queen.switch_is_on_v1('timers_fire_enabled') then
        return null;
    elsif not pg_try_advisory_xact_lock(hashtextextended('queen.flows_step', 42)) then
        return v_next;
    end if;
    if p_paced
        and c_began between c_looked and least(
            c_looked + c_interval / 2, queen.flows_hurry_at_v1(c_looked))
    then
        v_next := c_looked + c_interval;
    else
        perform set_config('queen.flows_looked', extract(epoch from c_began)::text, false);
        if not queen.flows_look_v1() then
            v_next := c_began + 10 * c_interval;
        end if;
        if date_trunc('minute', c_looked) is distinct from date_trunc('minute', c_began) then
            perform queen.flows_tidy_v1();
        end if;
    end if;
    v_now := clock_timestamp();
    v_is_behind := queen.flows_count_v1(v_now);
    if v_is_behind then
        v_next := v_now;
    end if;
    v_wakeups := queen.flows_turn_v1(v_now);
    if v_wakeups is not null then
        select array_agg(distinct w.key) filter (where w.queue <> ''),
               array_agg(w.key) filter (where w.queue = ''),
               array_agg(w) filter (where w.message_id is not null)
        into v_keys, v_idle_keys, v_checks
        from unnest(v_wakeups) as w;
        perform queen.flow_keys_forget_v1(v_idle_keys, v_now),
                queen.flows_check_v1(v_checks, v_now);
    end if;
    if v_is_behind then
        v_keys := (
            select array_agg(distinct key) from unnest(v_keys || queen.flow_keys_freed_v1()) as key
        );
    end if;
    if v_keys is not null then
        -- The next step counts what these change.
        v_next := least(
            v_next,
            case when queen.flows_attend_v2(v_keys, v_now) then v_now else v_now + c_interval end);
        perform queen.flows_release_v2(v_keys, v_now);
    end if;
    return least(v_next, (select min(q.due_at) from queen.flow_queues_v1() as q));
end
$$;
