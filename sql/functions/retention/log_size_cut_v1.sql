-- log_size_cut_v1: deletes the segments that log_oldest_segments_v1 has chosen, as far as one step
-- may.
--
-- Parameters: p_partition_ids, p_end_offsets  aligned: its rows
--             p_started  when the search for them began
-- Returns:    segments deleted, plus partitions spared
-- Algorithm:  all of them must go, so the order is free. It waits for the first partition, because
--             a partition that outgrows a limit is often one that pushes hold all the time.
-- Tables:     retention_history (insert), those of log_retention_cut_v1, log_spare_v1 and
--             log_retention_plain_v1
-- Locks, in order: log_partitions FOR NO KEY UPDATE ascending by id, waiting at most 0.1 s for the
--             first and skipping the others; after each, those of log_retention_cut_v1; those of
--             log_retention_plain_v1
create or replace function queen.log_size_cut_v1(
    p_partition_ids uuid[], p_end_offsets bigint[], p_started timestamptz
)
returns bigint
language plpgsql
as $$
declare
    v_chosen record;
    v_segments int;
    v_cut record;
    v_found timestamptz := clock_timestamp();
    v_until timestamptz;
    v_total bigint := 0;
    v_rest uuid[]; -- for which the loop had no time
    v_uptos bigint[];
begin
    for v_chosen in
        select segment.partition_id as id,
               max(segment.end_offset) as end_offset,
               bool_or(segment.end_offset is null) as is_spared,
               row_number() over (order by segment.partition_id) = 1 as is_first
        from unnest(p_partition_ids, p_end_offsets) as segment (partition_id, end_offset)
        group by segment.partition_id
        order by segment.partition_id
    loop
        if v_total > 0 and clock_timestamp() > v_until then
            if v_chosen.end_offset is not null then
                v_rest := v_rest || v_chosen.id;
                v_uptos := v_uptos || v_chosen.end_offset;
            end if;
            continue;
        end if;
        if v_chosen.is_first then
            perform queen.log_partition_await_v1(v_chosen.id);
            v_until := queen.upkeep_until_v1(p_started, v_found) + (clock_timestamp() - v_found);
        end if;
        continue when queen.log_partitions_lock_v1(array[v_chosen.id], false) = '{}';

        -- Another call may have deleted some of them before the lock.
        select count(*)
        into v_segments
        from queen.log_segments segment
        where segment.partition_id = v_chosen.id and segment.base_offset <= v_chosen.end_offset;
        v_cut := queen.log_retention_cut_v1(v_chosen.id, 'infinity', null, v_segments);
        insert into queen.retention_history (queue_id, retention_type, segments, messages)
        select catalog.queue_id, 'retention', v_cut.segments, v_cut.messages
        from queen.log_catalog_v1(v_chosen.id) as catalog
        where v_cut.segments > 0;
        v_total := v_total + v_cut.segments;
        if v_chosen.is_spared and queen.log_spare_v1(v_chosen.id, 'infinity') then
            v_total := v_total + 1;
        end if;
    end loop;
    if v_rest is not null then
        v_total := v_total + queen.log_retention_plain_v1(
            v_rest, array_fill(timestamptz 'infinity', array[cardinality(v_rest)]), v_uptos,
            array_fill(text 'retention', array[cardinality(v_rest)]));
    end if;
    return v_total;
end
$$;
