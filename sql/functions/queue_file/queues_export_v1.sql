-- queues_export_v1: queues with their own options and their schedules, in byte order of name and
-- key.
--
-- Parameters: p_queues  NULL = all in the caller's scope
-- Returns:    for each queue a row with its options and groups, and then one for each schedule.
--             groups is NULL if no group has options or a condition.
-- Raises:     SQLSTATE 54000 if that is too much for one answer
-- Tables:     queues, schedules (read), those of queue_filters_v1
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
        from queen.visible_queues_v1() as q
        where p_queues is null or q.name = any (p_queues)
        order by q.name collate "C"
    loop
        queue_name := v_queue.name;
        groups := (
            select json_object_agg(listed.name, listed.entry order by listed.name collate "C")
            from (
                select coalesce(own.key, filtered.name),
                       json_strip_nulls(json_build_object(
                           'where', filtered.condition,
                           'start', filtered.start,
                           'conflation', filtered.conflation,
                           'options', queen.group_own_options_v1(own.value)))
                from jsonb_each(v_queue.group_overrides) as own
                full join (
                    select * from queen.queue_filters_v1(v_queue.id) where condition is not null
                ) as filtered on filtered.name = own.key
            ) as listed (name, entry)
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
