-- push_lock_v2: locks the partitions of a push, and judges the caller's vouch for each.
--
-- Parameters: p_segments  as of log_push_multi_v1
--             p_ids, p_windows  the partition of each segment, and its dedup window in seconds
-- Returns:    by segment:
--             p_complete  the vouch covers the whole window; NULL = the queue has no window
--             p_quiet     there is no vouch, but nothing was pushed within the window
-- Locks:      log_partitions FOR NO KEY UPDATE ascending by id
create or replace function queen.push_lock_v2(
    p_segments queen.segments,
    p_ids uuid[],
    p_windows int[],
    out p_complete boolean[],
    out p_quiet boolean[]
)
language plpgsql
as $$
declare
    v_count constant int := cardinality(p_segments.counts);
    v_locked int;
begin
    select count(*), array_agg(l.complete order by l.ord), array_agg(l.quiet order by l.ord)
    into v_locked, p_complete, p_quiet
    from (
        select u.ord,
               case
                   when u.secs > 0
                       then coalesce(
                           u.upto = p.last_offset
                           and coalesce(u.vouched_id = p.id, true)
                           and coalesce(u.upto_at = p.last_created_at, true)
                           and (coalesce(u.start, 0) <= p.txns_start
                                or u.unknown_at
                                    < clock_timestamp() - make_interval(secs => u.secs)),
                           false)
               end as complete,
               coalesce(u.upto, -1) < 0
               and p.last_offset >= 0
               and p.last_created_at < now() - make_interval(secs => u.secs) as quiet
        from (
            select *
            from unnest(
                p_ids, p_windows, p_segments.vouch_upto, p_segments.vouch_from,
                p_segments.partition_ids, p_segments.vouch_upto_at, p_segments.vouch_unknown_at)
                with ordinality as x (
                    id, secs, upto, start, vouched_id, upto_at, unknown_at, ord)
            order by x.id
        ) as u
        cross join lateral (
            select x.id, x.last_offset, x.last_created_at, x.txns_start
            from queen.log_partitions x
            where x.id = u.id
            order by x.generation desc
            limit 1
            for no key update
        ) as p
    ) as l;
    if v_locked is distinct from v_count then
        raise exception 'QMULTI % of % segments have a partition: a queue was deleted meanwhile',
            coalesce(v_locked, 0), v_count
            using errcode = '40001';
    end if;
    if v_count > 1
        and (
            select count(distinct u.id) <> count(*)
            from unnest(p_ids, p_segments.counts) as u (id, count)
            where u.count > 0
        )
    then
        raise exception 'QMULTI a partition is named twice in one call' using errcode = '22023';
    end if;
end
$$;
