-- flows_step_v1: finds the jobs that have ended, and releases held jobs. The caller then fires the timers.
--
-- Parameters: p_paced  look for ended jobs at most every 50 ms, however often other timers begin a round
-- Returns:    when the next step is due; NULL = there are no flows
-- Algorithm:  the wake-ups go before their keys are read, so one that commits meanwhile stays.
-- Tables:     flow_wakeups (delete), system_state (read), those of the functions called
-- Locks, in order: advisory (tried), those of the functions called. It never waits.
create or replace function queen.flows_step_v1(p_paced boolean)
returns timestamptz
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_interval constant interval := '100 ms';
    c_began constant timestamptz := clock_timestamp();
    c_looked constant timestamptz := to_timestamp(nullif(current_setting('queen.flows_looked', true), '')::float8);
    v_next timestamptz := c_began + c_interval;
    v_now timestamptz;
    v_keys text[];
begin
    if (select true from queen.flow_jobs f order by f.message_id desc limit 1) is null then
        return null;
    elsif not queen.switch_is_on_v1('timers_fire_enabled') then
        return null;
    elsif not pg_try_advisory_xact_lock(hashtextextended('queen.flows_step', 42)) then
        return v_next;
    end if;
    if p_paced and c_began between c_looked and c_looked + c_interval / 2 then
        v_next := c_looked + c_interval;
    else
        perform set_config('queen.flows_looked', extract(epoch from c_began)::text, false);
        if not queen.flows_look_v1() then
            v_next := c_began + 10 * c_interval;
        end if;
    end if;
    v_now := clock_timestamp();
    with taken as (
        delete from queen.flow_wakeups w
        where w.ctid = any (array(select x.ctid from queen.flow_wakeups x where x.due_at <= v_now
                                  order by x.due_at limit 1000 for update skip locked))
        returning w.key
    )
    select array_agg(k.key) into v_keys
    from (select distinct t.key from taken t) as k, queen.flow_rows_v1(k.key, 'held', 1, 2, 1);
    if v_keys is not null then
        perform queen.flows_attend_v1(v_keys, v_now);
        perform queen.flows_release_v1(v_keys, v_now);
    end if;
    return least(v_next, (select w.due_at from queen.flow_wakeups w order by w.due_at limit 1));
end
$$;
