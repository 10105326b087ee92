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
    for v_entry in
        select e.entry ->> 'queue' as queue,
               q.id,
               (e.entry -> 'limit')::int as most,
               c.safe_time,
               c.name as after,
               coalesce((e.entry ->> 'since')::timestamptz, '-infinity') as since,
               case
                   when q.id is null then 'UNKNOWN_TOPIC_OR_PARTITION'
                   when e.entry ? 'after' and c.name is null then 'BAD_CURSOR'
               end as error
        from jsonb_array_elements(p_entries) with ordinality as e (entry, ord)
        left join queen.queues q on q.name = e.entry ->> 'queue'
        left join lateral queen.partitions_cursor_v1(e.entry ->> 'after') as c on true
        order by e.ord
    loop
        v_safe := least(v_safe, v_entry.safe_time);
        v_entry.since := least(
            v_entry.since,
            (
                select min(s.fell_to)
                from queen.clock_steps s
                where s.reached >= v_entry.since
            ));
        if v_bytes > 16 << 20 then
            v_entry.most := 1; -- the answer is large enough; the cursor leads to the rest
        end if;
        v_changed := array(
            select x.id
            from queen.log_partitions x
            where v_entry.error is null
              and v_entry.since > '-infinity'
              and x.queue_id = v_entry.id
              and x.last_write_at >= v_entry.since - interval '1 second'
            limit c_few
        );
        select string_agg(
                   format(
                       '{"id":"%s","name":%s,"lastOffset":%s,"logStart":%s,"lastWriteAt":%s}',
                       p.id,
                       to_json(queen.partition_label_v1(p.name)),
                       p.last_offset, p.log_start, queen.time_text_v1(p.written_at)),
                   ',' order by p.n) filter (where p.n <= v_entry.most),
               case
                   when count(*) > v_entry.most then min(p.name) filter (where p.n = v_entry.most)
               end
        into v_rows, v_last
        from (
            select t.*, row_number() over (order by t.name) as n
            from (
                select x.id, x.name, x.last_offset,
                       coalesce(
                           queen.fetch_default_v1(x.queue_id, x.first_offset, x.log_start),
                           x.log_start) as log_start,
                       greatest(x.last_created_at, x.last_write_at) as written_at
                from (
                    (
                        select k.id, k.name
                        from unnest(v_changed) as u (id), queen.log_catalog_v1(u.id) as k
                        where cardinality(v_changed) < c_few
                          and k.name > coalesce(v_entry.after, '')
                        order by k.name
                    )
                    union all
                    (
                        select k.id, k.name
                        from queen.log_catalog k
                        where (cardinality(v_changed) = c_few or v_entry.since = '-infinity')
                          and v_entry.error is null
                          and k.queue_id = v_entry.id
                          and k.name > coalesce(v_entry.after, '')
                        order by k.name
                    )
                ) as named
                cross join lateral queen.log_partition_v1(named.id) as x
                where greatest(x.last_created_at, x.last_write_at) >= v_entry.since
                  and (queen.partition_label_v1(x.name) <> 'Default'
                       or x.name = queen.partition_meant_v1(v_entry.id, 'Default'))
                limit v_entry.most + 1
            ) as t
        ) as p;
        v_bytes := v_bytes + coalesce(octet_length(v_rows), 0);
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
