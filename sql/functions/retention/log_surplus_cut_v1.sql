-- log_surplus_cut_v1: deletes the surplus of spared partitions, once the keeper has split their
-- segments (README.md).
--
-- Parameters: aligned, from the rows of log_surplus_segments_v1
--             p_heads, p_rests  the two parts of each blob; NULL if there is none or it is damaged
-- Returns:    the partitions that have no surplus to wait for any more
-- Algorithm:  the feed and the count of bytes expect a segment to shrink only together with
--             log_start. So the splits are rolled back unless all first parts are deleted. The
--             partition then returns to retention's list, which judges it again.
-- Tables:     log_spared (update), retention_history (insert), those of the functions called
-- Locks, in order: that of age_limits_turn_v1; for each partition, ascending by id:
--             log_partitions FOR NO KEY UPDATE SKIP LOCKED, those of filter_copies_hold_v1 and
--             log_retention_cut_v1
create or replace function queen.log_surplus_cut_v1(
    p_source_ids uuid[],
    p_partition_ids uuid[],
    p_befores bigint[],
    p_digests bytea[],
    p_heads bytea[],
    p_rests bytea[]
)
returns bigint
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    c_most_copies constant int := 1000; -- segments of a filtered group that must be consumed
    v_source record;
    v_rule record;
    v_is_split boolean;
    v_cut record;
    v_total bigint := 0;
begin
    perform queen.age_limits_turn_v1(p_wait => true);
    for v_source in
        select given.source_id as id,
               array_agg(given.place) as places,
               min(given.before) filter (where given.partition_id = given.source_id) as before,
               bool_or(given.digest is not null and p_rests[given.place] is null) as is_damaged
        from unnest(p_source_ids, p_partition_ids, p_befores, p_digests)
            with ordinality as given (source_id, partition_id, before, digest, place)
        group by given.source_id
        order by given.source_id
    loop
        -- 1. Lock the partition and its copies. A damaged segment stays whole.
        continue when queen.log_partitions_lock_v1(array[v_source.id], false) = '{}';
        continue when not queen.filter_copies_hold_v1(v_source.id);
        v_total := v_total + 1;
        if v_source.is_damaged then
            update queen.log_spared spared
            set has_surplus = false
            where spared.partition_id = v_source.id;
            continue;
        end if;

        -- 2. Split the segments, and let retention delete the first parts.
        begin
            perform queen.log_segment_split_v1(
                p_partition_ids[place], p_befores[place], p_digests[place], p_heads[place],
                p_rests[place])
            from unnest(v_source.places) as place;
            select * into v_rule from queen.log_surplus_rule_v1(v_source.id);
            v_is_split := v_source.before is not null
                and not exists (select from queen.log_straddling_v1(v_source.id, v_source.before));
            v_cut := queen.log_retention_cut_v1(
                v_source.id, v_rule.before, v_rule.completed_before,
                case when v_rule.before is null then c_most_copies else 1 end);
            if not v_is_split or v_cut.segments = 0 then
                raise exception 'the surplus has changed or is not due' using errcode = 'QR002';
            end if;
            insert into queen.retention_history (queue_id, retention_type, segments, messages)
            values (v_rule.queue_id, v_rule.kind, v_cut.segments, v_cut.messages);
        exception
            when sqlstate 'QR002' then
                perform queen.log_spared_end_v1(array[v_source.id]);
        end;
    end loop;
    return v_total;
end
$$;
