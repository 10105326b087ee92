-- filter_letters_return_v1: moves the dead letters of a hidden queue to its source, so that they
-- outlast their group.
--
-- Algorithm:  a letter whose message is gone keeps its own offset, which lies before the source's
--             first one.
-- Tables:     log_dlq (update), log_work (insert), those of push_partitions_v1
-- Locks, in order: those of push_partitions_v1, the source's rows of log_catalog KEY SHARE, the
--             dead letters. The caller holds the source's row, and has deleted the group's cursors.
create or replace function queen.filter_letters_return_v1(p_hidden queen.queues)
returns void
language plpgsql
as $$
declare
    v_copies uuid[];
    v_names text[];
    v_originals uuid[];
begin
    select array_agg(copies.id), array_agg(copies.name)
    into v_copies, v_names
    from (
        select distinct letter.partition_id
        from queen.log_dlq letter
        where letter.queue_id = p_hidden.id
    ) as filed
    cross join lateral queen.log_catalog_v1(filed.partition_id) as copies;
    if v_copies is null then
        return;
    end if;

    -- The cleanup may have retired a partition of the source, so this can create it again.
    v_originals := (queen.push_partitions_v1(
        array_fill(queen.name_source_v1(p_hidden.name), array[cardinality(v_names)]), v_names,
        null, false)).p_ids;
    perform from queen.log_catalog where id = any (v_originals) order by id for key share;
    perform queen.log_work_hold_v1();
    with moved as (
        update queen.log_dlq letter
        set queue_id = p_hidden.filter_of,
            partition_id = pair.original,
            "offset" = coalesce(
                queen.filter_origin_v1(pair.copies, letter."offset"), letter."offset")
        from unnest(v_copies, v_originals) as pair (copies, original)
        where letter.partition_id = pair.copies
        returning pair.original
    )
    insert into queen.log_work (queue_id, group_id, partition_id, dead)
    select p_hidden.filter_of, 0, moved.original, count(*)
    from moved
    group by moved.original;
end
$$;
