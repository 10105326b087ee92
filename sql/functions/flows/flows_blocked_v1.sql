-- flows_blocked_v1: the keys in which a failure blocks a held job of a queue. A scheduled job does
-- not count.
--
-- Returns:    no row if there is none. keys  their number, up to 100
--             flow_key, since  the plain name of the one among them that failed first, and when it
--                 did
-- Algorithm:  it alternates between the keys that have such a job and those that have a failure,
--             and skips to the next that could have both. So the shorter list decides the cost. It
--             gives up after 10,000 steps.
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.flows_blocked_v1(p_queue text)
returns table (keys int, flow_key text, since timestamptz)
language plpgsql stable
rows 1
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_most constant int := 100;
    c_now constant timestamptz := clock_timestamp();
    v_from text := '';
    v_key text;
    v_failed_at timestamptz;
begin
    keys := 0;
    for step in 1 .. queen.flow_count_limit_v1() loop
        select f.key
        into v_key
        from queen.flow_jobs f
        where f.queue = any (array[p_queue])
          and f.state = 'held'
          and f.after = 'completed'
          and f.key >= v_from
        order by f.queue, f.key
        limit 1;
        exit when not found or keys = c_most;
        select f.key, f.ended_at
        into v_from, v_failed_at
        from queen.flow_jobs f
        where f.state = 'failed' and f.ended_at is not null and f.key >= v_key
        order by f.key, f.ended_at
        limit 1;
        exit when not found;
        continue when v_from <> v_key;
        v_from := v_key || chr(1);
        -- If any job is blocked, the last one is.
        if (
            select queen.flow_is_blocked_v1(f)
            from queen.flow_jobs f
            where f.key = v_key
              and f.state = 'held'
              and f.kind = queen.flow_kind_v1('["after"]')
              and f.due_at <= c_now
              and (f.queue = p_queue
                   and f.after = 'completed'
                   and coalesce(f.deliver_at, f.due_at) <= c_now) is true
            order by f.due_at desc, coalesce(f.turn_id, f.message_id) desc
            limit 1
        )
        then
            keys := keys + 1;
            if (since <= v_failed_at) is not true then
                select queen.name_plain_v1(v_key), v_failed_at into flow_key, since;
            end if;
        end if;
    end loop;
    if keys > 0 then
        return next;
    end if;
end
$$;
