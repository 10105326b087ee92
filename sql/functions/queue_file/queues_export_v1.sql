-- queues_export_v1: queues with their own options and their schedules, in byte order of name and
-- key.
--
-- Parameters: p_queues  NULL = all in the caller's scope
-- Returns:    for each queue a row with its options and groups, and then one for each schedule.
--             groups is NULL if no group has options.
-- Raises:     SQLSTATE 54000 if that is too much for one answer
-- Tables:     queues, schedules (read)
-- Locks:      none
create or replace function queen.queues_export_v1(p_queues text[])
returns table (queue_name text, options json, groups json, schedule queen.schedules)
language plpgsql stable
as $$
declare
    c_max_rows constant int := 20000;
    c_max_mib constant int := 32;
    v_queue queen.queues;
    v_rows int := 0;
    v_bytes bigint := 0;
begin
    for v_queue in
        select *
        from queen.queues q
        where (p_queues is null or q.name = any (p_queues)) and queen.scope_lists_v1(q.name)
        order by q.name collate "C"
    loop
        queue_name := v_queue.name;
        groups := (
            select json_object_agg(
                own.key, json_build_object('options', queen.group_own_options_v1(own.value))
                order by own.key collate "C")
            from jsonb_each(v_queue.group_overrides) as own
        );
        select v_rows + 1 + count(*),
               v_bytes + coalesce(sum(length(s.payload)), 0) + coalesce(length(groups::text), 0)
        into v_rows, v_bytes
        from queen.schedules s
        where s.queue = queue_name;
        if v_rows > c_max_rows or v_bytes > c_max_mib << 20 then
            raise exception 'the limit is % queues and schedules, with % MiB of payloads; '
                'name fewer queues',
                c_max_rows, c_max_mib
                using errcode = '54000';
        end if;
        options := queen.queue_own_options_v1(v_queue);
        return next;
        return query
        select queue_name, null::json, null::json, s
        from queen.schedules s
        where s.queue = queue_name
        order by s.key;
    end loop;
end
$$;
