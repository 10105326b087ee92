-- feed_page_v1: reads the segments of whole positions, in the feed's order.
--
-- Parameters: p_from, p_upto  positions, inclusive
--             p_filter        as for feed_chunk_v1
--             p_messages, p_bytes  no further position is begun after so many messages, or so many
--                             bytes
-- Returns:    1. the rows of feed_lost_v1, which have no blob and may lie beyond the page
--             2. the segments
--             3. a row without a queue. Its position is the last that was examined, and its time
--                that of the last entry up to there, if the call has met one.
--             bytes  what a segment's messages take in an answer, about
-- Algorithm:  an entry names its segment by the last offset, because a truncation may raise the
--             first. Entries are examined in chunks, up to a limit. While there are too many new
--             cuts to examine, the page is empty; each step takes some.
-- Tables:     feed_entries, log_segments (read), those of feed_lost_v1, feed_before_v1 and
--             feed_chunk_v1
-- Locks:      none
create or replace function queen.feed_page_v1(
    p_tenant uuid, p_from bigint, p_upto bigint, p_filter queen.feed_filter, p_messages bigint,
    p_bytes bigint
)
returns table (
    "position" bigint, ts timestamptz, queue text, partition text, partition_id uuid,
    base_offset bigint, blob bytea, bytes bigint
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_chunk_rows constant int := least(p_messages, 250);
    c_chunks constant int := 80;
    c_cuts_most constant int := 1000;
    c_entry_bytes constant int := 200; -- the other fields of an entry
    v_messages bigint;
    v_chunk_end bigint;
    v_chunk_ts timestamptz;
    v_entry record;
begin
    -- 1. Name the losses, in the snapshot that has the segments.
    bytes := 0;
    if exists (select from queen.feed_cuts_new_v1(p_tenant) offset c_cuts_most) then
        position := p_from - 1;
        return next;
        return;
    end if;
    for queue, position in select * from queen.feed_lost_v1(p_tenant, p_from, p_upto, p_filter) loop
        return next;
    end loop;

    -- 2. Pass the entries before `since`, and read the others.
    position := p_from - 1;
    if p_filter.since is not null then
        select coalesce(passed.position, p_from - 1), passed.ts
        into position, ts
        from queen.feed_before_v1(p_tenant, p_from, p_upto, p_filter.since) as passed;
    end if;
    <<chunks>>
    for chunk in 1 .. c_chunks loop
        select max(ahead.position), max(ahead.ts)
        into v_chunk_end, v_chunk_ts
        from (
            select entry.position, entry.ts
            from queen.feed_entries entry
            where entry.tenant = p_tenant
              and entry.position between feed_page_v1.position + 1 and p_upto
            order by entry.position
            limit c_chunk_rows
        ) as ahead;
        if v_chunk_end is null then
            position := p_upto;
            exit;
        end if;
        for v_entry in
            select *
            from queen.feed_chunk_v1(p_tenant, feed_page_v1.position + 1, v_chunk_end, p_filter)
        loop
            exit chunks when v_entry.position > position and least(p_messages, p_bytes) <= 0;
            select v_entry.position, v_entry.ts, v_entry.queue, v_entry.partition,
                   v_entry.partition_id, segment.base_offset, segment.blob
            into position, ts, queue, partition, partition_id, base_offset, blob
            from (select) as always
            left join lateral (
                select stored.base_offset, stored.blob
                from queen.log_segments stored
                where stored.partition_id = v_entry.partition_id
                  and stored.base_offset <= v_entry.end_offset
                order by stored.base_offset desc
                limit 1
            ) as segment on true;
            continue when blob is null;
            v_messages := v_entry.end_offset + 1 - base_offset;
            bytes := greatest(queen.log_segment_size_v1(blob), length(blob))
                + v_messages * (c_entry_bytes + octet_length(to_json(queue || partition)::text));
            p_messages := p_messages - v_messages;
            p_bytes := p_bytes - bytes;
            return next;
        end loop;
        position := v_chunk_end;
        ts := v_chunk_ts;
        exit when position = p_upto or least(p_messages, p_bytes) <= 0;
    end loop;
    queue := null;
    blob := null;
    bytes := 0;
    return next;
end
$$;
