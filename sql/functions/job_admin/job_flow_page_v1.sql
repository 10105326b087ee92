-- job_flow_page_v1: the counts of a flow key, and a page of its jobs.
--
-- Parameters: p_key  a stored name
--             p_state  '' = all
--             p_after  the next_after of the page before, or ''
-- Returns:    a row whose status is flow_counts_v1, and then rows as of job_page_v1
-- Raises:     22023 for a bad p_state or p_after
-- Tables:     flow_jobs, those of flow_counts_v1 and job_of_flow_v1 (read)
-- Locks:      none
create or replace function queen.job_flow_page_v1(
    p_key text, p_state text, p_after text, p_limit int
)
returns table (
    source text,
    id uuid,
    number bigint,
    status text,
    partition text,
    partition_id uuid,
    "offset" bigint,
    created_at timestamptz,
    blob bytea,
    index int,
    message_id uuid,
    txn bytea,
    payload bytea,
    next_after text
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
set enable_incremental_sort = off
as $$
#variable_conflict use_variable
declare
    c_all constant text[] := '{failed, open, held, scheduled}';
    c_states constant text[] := case when p_state = '' then c_all else array[p_state] end;
    c_after constant text[] := regexp_match(
        p_after, '^([a-z]+)[.]([0-2])[.](-?[0-9]{1,17})[.]([0-9a-f]{32})$');
    c_first constant int := case
        when p_after = '' then 1
        else array_position(c_states, c_after[1])
    end;
    c_now constant timestamptz := clock_timestamp();
    v_from queen.flow_jobs;
    v_job queen.flow_jobs;
    v_bytes bigint := 0;
begin
    if not c_states <@ c_all then
        raise exception 'state must be held, open, failed or scheduled' using errcode = '22023';
    elsif c_first is null then
        raise exception 'after must be the nextAfter of a page with the same state'
            using errcode = '22023';
    end if;
    status := queen.flow_counts_v1(p_key);
    return next;
    select p_key, coalesce(c_after[2]::int, -1),
           queen.job_time_v1(coalesce(c_after[3]::bigint, 0)),
           coalesce(c_after[4], repeat('0', 32))::uuid
    into v_from.key, v_from.kind, v_from.due_at, v_from.turn_id;
    for i in c_first .. cardinality(c_states) loop
        v_from.state := c_states[i];
        for v_job in select * from queen.flow_rows_after_v2(v_from, p_limit + 1, c_now) loop
            if p_limit = 0 or v_bytes >= 32 << 20 then
                select null, null, null into source, blob, payload;
                return next;
                return;
            end if;
            select j.*, 'Default', v_job."offset", v_job.message_id
            into source, status, partition_id, created_at, blob, index, txn, payload, partition,
                 "offset", message_id
            from queen.job_of_flow_v1(v_job, c_now) as j;
            next_after := concat_ws(
                '.', v_from.state, v_job.kind, queen.job_number_v1(v_job.due_at),
                replace(coalesce(v_job.turn_id, v_job.message_id)::text, '-', ''));
            v_bytes := v_bytes + coalesce(queen.log_segment_size_v1(blob), length(payload), 0);
            p_limit := p_limit - 1;
            return next;
        end loop;
        v_from.kind := -1;
    end loop;
end
$$;
