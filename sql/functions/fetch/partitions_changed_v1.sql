-- partitions_changed_v1: answers POST /api/v1/partitions/changed: the partitions written at or
-- after a time.
--
-- Parameters: p_entries  an array of {queue, since, after, limit}
-- Algorithm:  safeTime is the start of the oldest open transaction, read before the partitions are:
--             a write that this call cannot see is stamped later. Pages go by name. A cursor
--             carries the safeTime of the first page, so that a write to a name already passed
--             shows up in the next round.
--             The indexed last_write_at lags the exact last_created_at by up to a second. Few
--             changed partitions are found by it and sorted; many are found by a walk through the
--             names.
--             If the clock was set back from since or later, the search starts where it fell to.
-- Tables:     queues, log_catalog, log_partitions, clock_steps (read)
-- Locks:      that of safe_time_mark_raise_v1
create or replace function queen.partitions_changed_v1(p_entries jsonb)
returns text
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    -- before the horizon, so that later writes see it
    c_mark constant timestamptz := queen.safe_time_mark_raise_v1();
    v_safe timestamptz := queen.log_pop_horizon_v1();
    c_degraded constant boolean := v_safe is null;
    c_few constant int := 10000;
    v_entry record;
    v_rows text;
    v_last text;
    v_changed uuid[];
    v_results text[] := '{}';
    v_bytes bigint := 0;
begin
    v_safe := least(coalesce(v_safe, now() - interval '5 minutes'), c_mark);

    -- 1. Answer the entries in order, each with its queue and the page that it resumes.
    for v_entry in
        select request.entry ->> 'queue' as queue,
               queues.id,
               (request.entry -> 'limit')::int as most,
               resume.safe_time,
               resume.name as after,
               coalesce((request.entry ->> 'since')::timestamptz, '-infinity') as since,
               case
                   when queues.id is null then 'UNKNOWN_TOPIC_OR_PARTITION'
                   when request.entry ? 'after' and resume.name is null then 'BAD_CURSOR'
               end as error
        from jsonb_array_elements(p_entries) with ordinality as request (entry, ord)
        left join queen.queues on queues.name = request.entry ->> 'queue'
        left join lateral queen.partitions_cursor_v1(request.entry ->> 'after') as resume on true
        order by request.ord
    loop
        -- 2. Keep the first page's safeTime, and search further back if the clock was set back.
        v_safe := least(v_safe, v_entry.safe_time);
        v_entry.since := least(
            v_entry.since,
            (
                select min(clock_steps.fell_to)
                from queen.clock_steps
                where clock_steps.reached >= v_entry.since
            ));
        if v_bytes > 16 << 20 then
            v_entry.most := 1; -- the answer is large enough; the cursor leads to the rest
        end if;
        -- 3. Find up to c_few changed partitions by the index of last_write_at.
        v_changed := array(
            select log_partitions.id
            from queen.log_partitions
            where v_entry.error is null
              and v_entry.since > '-infinity'
              and log_partitions.queue_id = v_entry.id
              and log_partitions.last_write_at >= v_entry.since - interval '1 second'
            limit c_few
        );
        -- 4. Render a page by name: from those if they are few, otherwise from all partitions.
        select string_agg(
                   format(
                       '{"id":"%s","name":%s,"lastOffset":%s,"logStart":%s,"lastWriteAt":%s}',
                       page.id,
                       to_json(queen.partition_label_v1(page.name)),
                       page.last_offset, page.log_start, queen.time_text_v1(page.written_at)),
                   ',' order by page.place) filter (where page.place <= v_entry.most),
               case
                   when count(*) > v_entry.most
                       then min(page.name) filter (where page.place = v_entry.most)
               end
        into v_rows, v_last
        from (
            select changed.*, row_number() over (order by changed.name) as place
            from (
                select stored.id, stored.name, stored.last_offset,
                       coalesce(
                           queen.fetch_default_v1(
                               stored.queue_id, stored.first_offset, stored.log_start),
                           stored.log_start) as log_start,
                       greatest(stored.last_created_at, stored.last_write_at) as written_at
                from (
                    (
                        select catalog.id, catalog.name
                        from unnest(v_changed) as recent (id),
                             queen.log_catalog_v1(recent.id) as catalog
                        where cardinality(v_changed) < c_few
                          and catalog.name > coalesce(v_entry.after, '')
                        order by catalog.name
                    )
                    union all
                    (
                        select catalog.id, catalog.name
                        from queen.log_catalog catalog
                        where (cardinality(v_changed) = c_few or v_entry.since = '-infinity')
                          and v_entry.error is null
                          and catalog.queue_id = v_entry.id
                          and catalog.name > coalesce(v_entry.after, '')
                        order by catalog.name
                    )
                ) as named
                cross join lateral queen.log_partition_v1(named.id) as stored
                where greatest(stored.last_created_at, stored.last_write_at) >= v_entry.since
                  and (queen.partition_label_v1(stored.name) <> 'Default'
                       or stored.name = queen.partition_meant_v1(v_entry.id, 'Default'))
                limit v_entry.most + 1
            ) as changed
        ) as page;
        v_bytes := v_bytes + coalesce(octet_length(v_rows), 0);
        -- 5. Add the entry's result, with a cursor if partitions are left.
        v_results := v_results
            || format(
                '{"queue":%s,"partitions":[%s],"next":%s%s}',
                to_json(queen.name_plain_v1(v_entry.queue)),
                v_rows,
                case
                    when v_last is null then 'null'
                    else to_json(
                            encode(
                                convert_to(json_build_array(v_safe, v_last)::text, 'UTF8'), 'hex'))
                end,
                ',"error":"' || v_entry.error || '"');
    end loop;
    return format(
        '{"safeTime":%s,"safeTimeDegraded":%s,"entries":[%s]}',
        queen.time_text_v1(v_safe), c_degraded::text, array_to_string(v_results, ','));
end
$$;
