-- filter_commit_v1: reader_commit_v1 for the hidden queue of a filtered group.
--
-- Parameters: p_segments, p_blobs  one for each run of copies, without ids or names. A run has
--                 the matches of one segment of the source, and a partition's runs are in order.
--             p_origins  aligned with them: the partition of the source
--             p_offsets  the offset of each copy's original, run after run
--             p_hidden   the stored name
--             p_group_id .. p_condition_version  as of reader_commit_v1
-- Returns:    a row for each run, as log_push_multi_v1 gives for a stored segment
-- Raises:     QR001 as reader_ack_v1, and if an original has been deleted
-- Algorithm:  the ack comes before the copies. So a deletion in the source, which locks the place's
--             cursor, either precedes this call or finds its copies.
-- Tables:     log_catalog, those of the functions called
-- Locks, in order: those of push_partitions_v1, reader_count_v1, reader_ack_v1,
--             filter_store_v1 and filter_pass_v1. It waits at most 1 s for each.
create or replace function queen.filter_commit_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_origins uuid[],
    p_offsets bigint[],
    p_hidden text,
    p_group_id bigint,
    p_lease text,
    p_partition_ids uuid[],
    p_ends bigint[],
    p_judged int[],
    p_duplicates bigint,
    p_counted int,
    p_matched int,
    p_condition_version int
)
returns setof queen.push_result
language plpgsql
set lock_timeout = '1s'
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
declare
    v_origins uuid[];
    v_names text[];
    v_ids uuid[];
begin
    select array_agg(original.id), array_agg(original.name)
    into v_origins, v_names
    from (select distinct unnest(p_origins)) as origin (id),
         queen.log_catalog_v1(origin.id) as original;
    if v_names is not null then
        v_ids := (queen.push_partitions_v1(
            array_fill(p_hidden, array[cardinality(v_names)]), v_names, null, false)).p_ids;
    end if;
    perform queen.reader_count_v1(
        p_group_id, p_condition_version, p_counted, p_matched, p_duplicates);
    perform queen.reader_ack_v1(p_group_id, p_lease, p_partition_ids, p_ends, p_judged);
    if v_names is not null then
        return query
        select *
        from queen.filter_store_v1(
            array(select v_ids[array_position(v_origins, id)] from unnest(p_origins) as run (id)),
            p_segments, p_blobs, p_origins, p_offsets);
        perform queen.filter_pass_v1(queues.filter_group, v_origins, v_ids)
        from queen.queues
        where queues.name = p_hidden;
    end if;
end
$$;
