-- feed_oldest_v1: the oldest segments without a position, in the backlog and in some other
-- partitions.
--
-- Parameters: p_rows  about so many segments. Those with the time of the last are included.
-- Returns:    segments  all up to the time `upto`, which is infinity if none is left out. Only a
--                       partition that has very many of that very time may keep some.
-- Algorithm:  the partitions are read in the order of their first such segment. Whenever enough are
--             collected, `upto` falls, so later partitions are read less far or not at all.
-- Tables:     feed_backlog, log_segments (read), those of feed_head_v1
-- Locks:      none
create or replace function queen.feed_oldest_v1(
    p_state queen.feed_states, p_partition_ids uuid[], p_rows int,
    out segments queen.feed_segment[], out upto timestamptz
)
language plpgsql stable
as $$
declare
    c_partition_most constant int := 8 * p_rows;
    v_head record;
    v_segment queen.feed_segment;
    v_taken int;
    v_trim_at int := p_rows;
begin
    segments := '{}';
    upto := coalesce(
        (
            select listed.head_at
            from queen.feed_backlog listed
            where listed.tenant = p_state.tenant and listed.head_at >= p_state.backlog_from
            order by listed.head_at
            offset p_rows
            limit 1
        ),
        'infinity');
    for v_head in
        select part.id, head.*
        from (
            -- For a union, PostgreSQL 18 may read the whole backlog in the order of its key.
            select distinct unnest(p_partition_ids || array(
                select listed.partition_id
                from queen.feed_backlog listed
                where listed.tenant = p_state.tenant
                  and listed.head_at between p_state.backlog_from and upto))
        ) as part (id)
        cross join lateral queen.feed_head_v1(part.id) as head
        order by head.created_at
    loop
        exit when v_head.created_at > upto;
        v_taken := 0;
        for v_segment in
            select v_head.queue_id, stored.partition_id, stored.base_offset, stored.end_offset,
                   stored.created_at,
                   greatest(queen.log_segment_size_v1(stored.blob), length(stored.blob))
            from queen.log_segments stored
            where stored.partition_id = v_head.id and stored.base_offset >= v_head.base_offset
            order by stored.base_offset
            limit c_partition_most
        loop
            exit when v_segment.created_at > upto;
            segments := array_append(segments, v_segment);
            v_taken := v_taken + 1;
            if v_taken = p_rows then
                upto := v_segment.created_at;
            end if;
        end loop;
        if cardinality(segments) > v_trim_at then
            upto := least(
                upto,
                (select s.created_at from unnest(segments) as s order by 1 offset p_rows limit 1));
            segments := array(select s from unnest(segments) as s where s.created_at <= upto);
            v_trim_at := cardinality(segments) * 3 / 2;
        end if;
    end loop;
    segments := array(select s from unnest(segments) as s where s.created_at <= upto);
end
$$;
