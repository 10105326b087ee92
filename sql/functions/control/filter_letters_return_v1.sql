-- filter_letters_return_v1: moves the dead letters of hidden queues to their sources, so that they
-- outlast their group.
--
-- Parameters: p_hidden  the stored names of the hidden queues
--             p_limit   most letters; NULL = all
-- Algorithm:  a letter whose message is gone keeps its own offset, which lies before the source's
--             first one.
-- Tables:     log_dlq (update), log_work (insert), queues (read), those of push_partitions_v1
-- Locks, in order: those of push_partitions_v1, the sources' rows of log_catalog KEY SHARE, the
--             dead letters. The caller holds the sources' rows.
create or replace function queen.filter_letters_return_v1(p_hidden text[], p_limit int)
returns void
language plpgsql
as $$
declare
    v_letters uuid[];
    v_copies uuid[];
    v_sources text[];
    v_names text[];
    v_originals uuid[];
begin
    select array_agg(filed.id), array_agg(copies.id), array_agg(filed.source),
           array_agg(copies.name)
    into v_letters, v_copies, v_sources, v_names
    from (
        select letter.id, letter.partition_id, queen.name_source_v1(hidden.name) as source
        from queen.queues hidden
        cross join lateral (
            select id, partition_id from queen.log_dlq where queue_id = hidden.id limit p_limit
        ) as letter
        where hidden.name = any (p_hidden)
        limit p_limit
    ) as filed
    cross join lateral queen.log_catalog_v1(filed.partition_id) as copies;
    if v_letters is null then
        return;
    end if;

    -- The cleanup may have retired a partition of the source, so this can create it again.
    v_originals := (queen.push_partitions_v1(v_sources, v_names, null, false)).p_ids;
    perform from queen.log_catalog where id = any (v_originals) order by id for key share;
    perform queen.log_work_hold_v1();
    with moved as (
        update queen.log_dlq letter
        set queue_id = original.queue_id,
            partition_id = original.id,
            "offset" = coalesce(
                queen.filter_origin_v1(chosen.copies, letter."offset"), letter."offset")
        from unnest(v_letters, v_copies, v_originals) as chosen (id, copies, original),
             queen.log_catalog_v1(chosen.original) as original
        where letter.id = chosen.id
        returning chosen.copies, chosen.original
    )
    insert into queen.log_work (queue_id, group_id, partition_id, dead)
    select catalog.queue_id, 0, catalog.id, sum(change.dead)
    from moved,
         lateral (values (moved.copies, -1), (moved.original, 1)) as change (partition_id, dead),
         queen.log_catalog_v1(change.partition_id) as catalog
    group by catalog.queue_id, catalog.id;
end
$$;
