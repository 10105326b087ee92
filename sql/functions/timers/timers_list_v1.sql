-- timers_list_v1: the caller's timers, in byte order of queue and key.
--
-- Parameters: p_queue, p_key              '' = all
--             p_after_queue, p_after_key  exclusive, with the queue's plain name; '' = from the
--                 first
--             p_limit, p_retries  as of queue_timers_v1
-- Returns:    up to p_limit + 1 rows. entry  the timer as JSON
--             blob, frame  only of a retry, whose id is in its message. An empty blob stands for
--                 the last one. After 16 MiB of them, blob is NULL.
-- Algorithm:  goes from queue to queue, so a queue outside the scope costs one look-up. Those with
--             rows in log_jobs are found by one look-up for each of their groups.
-- Tables:     log_timers, log_jobs, log_groups, queues, those of queue_timers_v1 and
--             retry_timer_json_v1 (read)
-- Locks:      none
create or replace function queen.timers_list_v1(
    p_queue text,
    p_key text,
    p_after_queue text,
    p_after_key text,
    p_limit int,
    p_retries boolean default true
)
returns table (entry text, blob bytea, frame int)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_custom_plan
set enable_sort = off
as $$
declare
    c_prefix constant text := queen.tenant_prefix_v1(queen.scope_tenant_v1());
    c_after constant text collate "C" := queen.name_stored_v1(
        queen.scope_tenant_v1(), nullif(p_after_queue, ''));
    v_queue text collate "C" := coalesce(nullif(p_queue, ''), c_after, c_prefix);
    v_left int := p_limit + 1;
    v_bytes_left bigint := 16 << 20;
    v_timer record;
    v_last_blob bytea;
    v_with_rows text[];
begin
    with recursive groups (id) as (
        select 0::bigint
        where p_queue = '' and p_retries
        union all
        select (
            select j.group_id
            from queen.log_jobs j
            where j.group_id > g.id
            order by j.group_id
            limit 1
        )
        from groups g
        where g.id is not null
    )
    select array_agg(
        (
            select queen.name_source_v1(q.name)
            from queen.log_groups x
            join queen.queues q on q.id = x.queue_id
            where x.id = g.id
        ))
    into v_with_rows
    from groups g;
    while starts_with(v_queue, c_prefix) and v_left > 0 loop
        if queen.scope_has_v1(v_queue) and (v_queue < c_after) is not true then
            for v_timer in
                select t.timer_key, t.partition, t.deliver_at, t.last_error,
                       case when t.txn is null then t.blob end as blob,
                       case when t.txn is null then coalesce(t.frame, 0) end as frame
                from queen.queue_timers_v1(
                    v_queue, p_key, case when v_queue = c_after then p_after_key else '' end,
                    v_left, p_retries) as t
            loop
                frame := v_timer.frame;
                entry := queen.json_extend_v1(
                    json_build_object(
                        'queue', queen.name_plain_v1(v_queue),
                        'timerKey', v_timer.timer_key,
                        'partition', v_timer.partition,
                        'deliverAt', queen.time_text_v1(v_timer.deliver_at)::json,
                        'lastError', v_timer.last_error),
                    case
                        when frame is not null then queen.retry_timer_json_v1(v_timer.timer_key)
                    end);
                blob := case when v_bytes_left > 0 then nullif(v_timer.blob, '') end;
                if blob = v_last_blob then
                    blob := '';
                elsif blob is not null then
                    v_last_blob := blob;
                    v_bytes_left := v_bytes_left - length(blob);
                end if;
                v_left := v_left - 1;
                return next;
            end loop;
        end if;
        exit when p_queue <> '';
        v_queue := least(
            (
                select t.queue
                from queen.log_timers t
                where t.queue > v_queue
                order by t.queue
                limit 1
            ),
            (
                select min(n collate "C")
                from unnest(v_with_rows) as n
                where n collate "C" > v_queue
            ));
    end loop;
end
$$;
