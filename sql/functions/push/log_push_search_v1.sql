-- log_push_search_v1: looks for a segment's duplicates in the part of the dedup window that its
-- vouch does not cover (app/store/README.md).
--
-- Parameters: p_partition_id, p_hashes  the segment
--             p_from, p_upto, p_upto_at, p_unknown_at  its vouch; p_upto NULL = none
--             p_tell  as of log_push_multi_v1
-- Returns:    those columns of log_push_multi_v1
-- Tables:     queues, log_partitions, log_txns (read)
-- Locks:      the caller holds the log_partitions row.
create or replace function queen.log_push_search_v1(
    p_partition_id uuid,
    p_hashes bytea,
    p_from bigint,
    p_upto bigint,
    p_upto_at timestamptz,
    p_unknown_at timestamptz,
    p_tell int,
    out accepted boolean,
    out told bytea,
    out unknown_at timestamptz,
    out behind boolean,
    out dup_index int[],
    out dup_offset bigint[]
)
language plpgsql
as $$
#variable_conflict use_column
declare
    v_start bigint;
    v_last bigint;
    v_last_at timestamptz;
    v_since timestamptz;
    v_first bigint;         -- the first offset of the window
    v_above bigint;         -- the search covers this offset and those above,
    v_below bigint := -1;   -- and this one and those below
    v_list bytea[];
begin
    select p.txns_start, p.last_offset, p.last_created_at,
           clock_timestamp() - make_interval(secs => q.dedup_window_seconds)
    into v_start, v_last, v_last_at, v_since
    from queen.log_partition_v1(p_partition_id) as p join queen.queues q on q.id = p.queue_id;
    if not found then
        raise exception 'QMULTI a queue was deleted meanwhile' using errcode = '40001';
    end if;

    accepted := case when p_upto is null or p_upto > v_last then false
                     when p_upto = v_last then p_upto_at is null or p_upto_at = v_last_at
                     else queen.log_txn_row_v1(p_partition_id, p_upto, p_upto_at) end;

    v_first := queen.log_txn_since_v1(p_partition_id, v_start, v_last, v_since);
    v_above := case when accepted then p_upto + 1 else v_first end;
    if accepted and coalesce(p_unknown_at, 'infinity') >= v_since then
        v_below := coalesce(p_from, 0) - 1;
    end if;

    if v_last - v_above < p_tell then
        select coalesce(string_agg(t.hashes, ''::bytea order by t.base_offset), ''::bytea)
        into told
        from queen.log_txns t
        where t.partition_id = p_partition_id and t.base_offset >= v_above;
    end if;
    unknown_at := case when told is null then v_last_at else v_since end;
    behind := told is null or v_below >= v_first;

    if v_last >= v_above or v_below >= v_first then
        v_list := array(select substring(p_hashes from 16 * k.i + 1 for 16)
                        from generate_series(0, length(p_hashes) / 16 - 1) as k (i));
        select array_agg(d.idx order by d.idx), array_agg(d.off order by d.idx)
        into dup_index, dup_offset
        from (select u.ord::int - 1 as idx, min(f.found) as off
              from (select x.hash, x.found
                    from queen.log_txn_find_v1(
                        p_partition_id, v_list, greatest(v_above, v_first), null, v_since) as x
                    where v_last >= v_above
                    union all
                    select x.hash, x.found
                    from queen.log_txn_find_v1(
                        p_partition_id, v_list, v_first, v_below, v_since) as x
                    where v_below >= v_first) as f
              join unnest(v_list) with ordinality as u (hash, ord) on u.hash = f.hash
              group by u.ord) as d;
    end if;
end
$$;
