-- job_page_v1: a page of a group's jobs, with their messages.
--
-- Parameters: p_group   NULL = none; p_states  in the order of the page; p_partition  '' = any
--             p_source, p_id, p_number  the place at which the page before has ended in the first
--                 state; NULL = none
--             p_cause   as of job_cause_places_v1; '' = any
-- Returns:    a row for each job: the state that it is listed under, and then as job_get_v1. A job
--             whose blob is that of the row before has an empty one. If more jobs follow, or would
--             exceed 32 MiB of messages, a last row has only NULLs.
-- Tables:     those of the functions called
-- Locks:      none
create or replace function queen.job_page_v1(
    p_queue_id uuid,
    p_group text,
    p_states text[],
    p_source text,
    p_id uuid,
    p_number bigint,
    p_limit int,
    p_partition text,
    p_cause text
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
    state text
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_variable
declare
    c_group constant queen.log_groups := queen.job_group_v1(p_queue_id, p_group);
    c_now constant timestamptz := clock_timestamp();
    v_bytes bigint := 0;
    v_segment text;
    v_previous text;
begin
    foreach state in array p_states loop
        for source, id, number in
            select *
            from queen.job_places_v1(
                c_group, state,
                p_source, p_id, p_number, p_limit + 1, c_now, p_partition)
            where p_cause = ''
            union all
            select *
            from queen.job_cause_places_v1(
                c_group, state, p_cause, p_id, p_number, c_now, p_partition)
            where p_cause <> ''
        loop
            if p_limit = 0 or v_bytes >= 32 << 20 then
                return query
                select null, null::uuid, null::bigint, null, null, null::uuid, null::bigint,
                       null::timestamptz, null::bytea, null::int, null::uuid, null::bytea,
                       null::bytea, null;
                return;
            end if;
            status := queen.job_json_v1(c_group, source, id, number, c_now);
            select m.*
            into partition, partition_id, "offset", created_at, v_segment, blob, index, message_id,
                 txn, payload
            from queen.job_message_v1(c_group, source, id, number) as m;
            continue when status is null or not found;
            if v_segment = v_previous then
                blob := '';
            end if;
            v_previous := v_segment;
            v_bytes := v_bytes + coalesce(queen.log_segment_size_v1(blob), length(payload), 0);
            p_limit := p_limit - 1;
            return next;
        end loop;
        select null, null, null into p_source, p_id, p_number;
    end loop;
end
$$;
