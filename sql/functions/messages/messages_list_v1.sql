-- messages_list_v1: stored messages, newest first.
--
-- Parameters: p_queue, p_partition, p_namespace, p_task, p_status  '' = all
--             p_from, p_to  of created_at, both inclusive; NULL = the last hour, no end
--             p_limit, p_offset
--             p_to_offset  the highest offset to list; with it, a NULL p_from is no bound
-- Returns:    one row per message. blob: its segment, on the first row of each segment; NULL on the
--             others, and on all of a segment when the segments before it hold 64 MB together. facts: of job_facts_json_v1, or ''
-- Algorithm:  queues and their partitions by their last write, newest first, until none can hold anything newer
--             than the page's last message. In each, the window bounds the offsets, so that what lies outside
--             is not looked at; then its segments backwards, or the messages with the status, at most one page full.
-- Tables:     queues, log_partitions, log_segments, log_consumers, log_dlq, log_jobs (read)
-- Locks:      none
create or replace function queen.messages_list_v1(p_queue text, p_partition text, p_namespace text, p_task text,
                                       p_status text, p_from timestamptz, p_to timestamptz,
                                       p_limit int, p_offset int, p_to_offset bigint)
returns table (partition_id uuid, partition text, queue text, namespace text, task text, priority int,
               base_offset bigint, "offset" bigint, created_at timestamptz, status text, consumed_by int, total_groups int,
               lease_expires_at timestamptz, blob bytea, facts text)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
set enable_sort = off
as $$
#variable_conflict use_column
declare
    c_blob_bytes constant bigint := 64 << 20;
    v_need constant bigint := greatest(p_limit, 0)::bigint + greatest(p_offset, 0);
    v_now constant timestamptz := clock_timestamp();
    -- The oldest that can still be on the page: the window's begin, then the page's last message.
    v_floor timestamptz := coalesce(
        p_from, case when p_to_offset is null then v_now - interval '1 hour' else 'epoch' end);
    v_queue record;
    v_part record;
    v_low bigint;
    v_high bigint;
    v_listed bigint[];           -- the offsets that have the status
    v_found record;
    v_pids uuid[] := '{}';       -- what was found, newest first once it is cut to v_need
    v_bases bigint[] := '{}';
    v_offsets bigint[] := '{}';
    v_times timestamptz[] := '{}';
begin
    if v_need = 0 then
        return;
    end if;
    for v_queue in
        select q.id, n.last_write_at
        from queen.visible_queues_v1() as q
        cross join lateral (select x.last_write_at from queen.log_partitions x where x.queue_id = q.id
                            order by x.last_write_at desc limit 1) as n
        where (p_queue = '' or q.name = p_queue) and (p_namespace = '' or q.namespace = p_namespace)
          and (p_task = '' or q.task = p_task)
        order by n.last_write_at desc
    loop
        exit when v_queue.last_write_at < v_floor - interval '1 second';
        for v_part in
            select p.id, p.log_start, p.last_offset, p.last_created_at, p.last_write_at
            from queen.messages_partitions_v1(v_queue.id, p_partition, p_status, v_floor - interval '1 second') as p
            where p_to is null or p.oldest_live_at is null or p.oldest_live_at <= p_to
        loop
            -- last_write_at lags by up to a second.
            exit when v_part.last_write_at < v_floor - interval '1 second';
            continue when v_part.last_created_at < v_floor;
            v_low := greatest(queen.log_offset_at_v1(v_part.id, v_floor) + 1, v_part.log_start);
            v_high := case when p_to is null or v_part.last_created_at <= p_to then v_part.last_offset
                           else queen.log_offset_at_v1(v_part.id, p_to + interval '1 microsecond') end;
            v_high := least(v_high, p_to_offset);
            continue when v_low > v_high;
            if p_status <> '' then
                v_listed := queen.messages_with_status_v1(v_part.id, p_status, v_low, v_high, v_need);
                continue when v_listed = '{}';
            end if;

            select array_agg(t.base_offset) as bases, array_agg(t.o) as offsets, array_agg(t.created_at) as times
            into v_found
            from (select s.base_offset, k.o, s.created_at
                  from unnest(v_listed) as k (o)
                  cross join lateral queen.log_segments_at_v1(array[v_part.id], array[k.o]) as s
                  union all
                  (select s.base_offset, k.o, s.created_at
                   from queen.log_segments s
                   cross join lateral generate_series(least(s.end_offset, v_high),
                                                      greatest(s.base_offset, v_low), -1) as k (o)
                   where p_status = '' and s.partition_id = v_part.id and s.base_offset <= v_high
                     and s.base_offset >= coalesce((select l.base_offset from queen.log_segments l
                                                    where l.partition_id = v_part.id and l.base_offset <= v_low
                                                    order by l.base_offset desc limit 1), v_low)
                   order by s.base_offset desc, k.o desc
                   limit v_need)) as t;
            continue when v_found.offsets is null;
            v_pids := v_pids || array_fill(v_part.id, array[cardinality(v_found.offsets)]);
            v_bases := v_bases || v_found.bases;
            v_offsets := v_offsets || v_found.offsets;
            v_times := v_times || v_found.times;
            if cardinality(v_pids) >= v_need then
                select array_agg(t.pid order by t.n), array_agg(t.base order by t.n), array_agg(t.off order by t.n),
                       array_agg(t.at order by t.n)
                into v_pids, v_bases, v_offsets, v_times
                from (select u.*, row_number() over (order by u.at desc, u.pid, u.off desc) as n
                      from unnest(v_pids, v_bases, v_offsets, v_times) as u (pid, base, off, at)) as t
                where t.n <= v_need;
                v_floor := greatest(v_floor, v_times[v_need]);
            end if;
        end loop;
    end loop;

    return query
    with page as (
        select u.pid, u.base, u.off, u.at,
               row_number() over w as n, row_number() over (partition by u.pid, u.base order by u.off desc) = 1 as first
        from (select * from unnest(v_pids, v_bases, v_offsets, v_times) as t (pid, base, off, at)
              order by t.at desc, t.pid, t.off desc limit p_limit offset p_offset) as u
        window w as (order by u.at desc, u.pid, u.off desc)
    ), sized as (
        select p.*,
               case when p.first then (
                   select queen.log_segment_size_v1(s.blob)
                   from queen.log_segments s
                   where s.partition_id = p.pid and s.base_offset = p.base
               ) end as bytes
        from page p
        offset 0
    ), parts as (
        select t.pid, array_agg(t.off) as offsets, array_agg(t.base) as bases,
               array_agg(t.at) as times, array_agg(t.n) as places,
               array_agg(t.first and t.before <= c_blob_bytes) as with_blob
        from (
            select sized.*, coalesce(sum(sized.bytes) over earlier, 0) as before
            from sized
            window earlier as (order by sized.n rows between unbounded preceding and 1 preceding)
        ) as t
        group by t.pid
    )
    select g.pid, named.*, g.bases[k.i], m."offset", g.times[k.i],
           m.status, m.consumed_by, m.total_groups, m.lease_expires_at,
           case when g.with_blob[k.i] then (
               select s.blob
               from queen.log_segments s
               where s.partition_id = g.pid and s.base_offset = g.bases[k.i]
           ) end,
           coalesce(queen.job_facts_json_v1(m.job)::text, '')
    from parts g
    cross join lateral (
        select queen.partition_label_v1(lp.name), queen.name_plain_v1(q.name), q.namespace, q.task,
               q.priority
        from queen.log_catalog_v1(g.pid) as lp
        join queen.queues q on q.id = lp.queue_id
        offset 0
    ) as named
    cross join lateral queen.messages_standing_v1(g.pid, g.offsets) as m
    cross join lateral (select array_position(g.offsets, m."offset") offset 0) as k (i)
    order by g.places[k.i];
end
$$;
