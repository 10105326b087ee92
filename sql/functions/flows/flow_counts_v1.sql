-- flow_counts_v1: the counts of GET /api/v1/flows/:key. `scheduled` is absent if it is 0.
--
-- Parameters: p_key  a stored name
-- Tables:     flow_jobs, outbox (read)
-- Locks:      none
create or replace function queen.flow_counts_v1(p_key text)
returns json
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_most constant int := queen.flow_count_limit_v1();
    c_now constant timestamptz := clock_timestamp();
    v_from queen.flow_jobs;
    v_state text;
    v_jobs bigint;
    v_counts jsonb := '{}';
    v_at_least text[] := '{}';
begin
    v_from.key := p_key;
    foreach v_state in array array['scheduled', 'held', 'open', 'failed'] loop
        v_from.state := v_state;
        select count(*)
        into v_jobs
        from (
            select
            from queen.flow_rows_after_v2(v_from, c_most, c_now)
            union all
            select
            from queen.outbox o
            where v_state in ('scheduled', 'held')
              and o.flow is not null
              and (o.flow ->> 'key') collate "C" = queen.name_plain_v1(p_key)
              and queen.name_tenant_v1(o.queue) = queen.name_tenant_v1(p_key)
              and v_state = case when o.deliver_at > c_now then 'scheduled' else 'held' end
            limit c_most
        ) as j;
        v_counts := v_counts || jsonb_build_object(v_state, v_jobs);
        if v_jobs = c_most then
            v_at_least := v_at_least || v_state;
        end if;
    end loop;
    return json_strip_nulls(
        json_build_object(
            'key', queen.name_plain_v1(p_key),
            'scheduled', nullif(v_counts -> 'scheduled', '0'),
            'held', v_counts -> 'held',
            'open', v_counts -> 'open',
            'failed', v_counts -> 'failed',
            'atLeast', v_at_least));
end
$$;
