-- log_segments_delete_v1: deletes the oldest segments of some partitions, and moves log_start
-- behind them.
--
-- Parameters: p_partition_ids, p_uptos  aligned: a segment goes if it starts at or below the offset
--             p_step  bounds the segments and their bytes; NULL = no bound
-- Returns:    deleted     messages
--             unfinished  the partitions that still have such a segment
-- Tables:     log_partitions (update), log_segments (delete)
-- Locks:      none; the caller holds the partitions, and has dealt with their cursors
create or replace function queen.log_segments_delete_v1(
    p_partition_ids uuid[], p_uptos bigint[], p_step int, out deleted bigint, out unfinished uuid[]
)
language plpgsql
as $$
declare
    v_last_deleted_at jsonb; -- by partition id
begin
    with gone as (
        delete from queen.log_segments s
        where queen.storage_pace_v1(length(s.blob))
          and s.ctid = any (array(
                  select t.place
                  from (
                      select x.place,
                             sum(x.bytes) over (rows unbounded preceding) - x.bytes as before
                      from unnest(p_partition_ids, p_uptos) as u (id, upto)
                      cross join lateral (
                          select y.ctid as place, length(y.blob) as bytes
                          from queen.log_segments y
                          where y.partition_id = u.id and y.base_offset <= u.upto
                          order by y.base_offset
                      ) as x
                      limit 10 * p_step
                  ) as t
                  where (t.before > p_step * 40000) is not true
              ))
        returning s.partition_id, s.created_at
    )
    select jsonb_object_agg(newest.partition_id, newest.created_at)
    into v_last_deleted_at
    from (
        select gone.partition_id, max(gone.created_at) as created_at
        from gone
        group by gone.partition_id
    ) as newest;
    with moved as (
        update queen.log_partitions p
        set log_start = coalesce(h.base_offset, p.last_offset + 1),
            oldest_live_at = h.created_at,
            last_deleted_at = coalesce(
                (v_last_deleted_at ->> p.id::text)::timestamptz, p.last_deleted_at)
        from unnest(p_partition_ids, p_uptos) as u (id, upto)
        cross join lateral queen.log_partition_v1(u.id) as earlier
        left join lateral queen.log_head_v1(u.id, 0) as h on true
        cross join lateral queen.log_partition_row_v1(u.id) as r
        where p.ctid = r.place
        returning p.id,
                  p.log_start - earlier.log_start as messages,
                  p.log_start <= u.upto as has_more
    )
    select coalesce(sum(m.messages), 0), coalesce(array_agg(m.id) filter (where m.has_more), '{}')
    into deleted, unfinished
    from moved m;
end
$$;
