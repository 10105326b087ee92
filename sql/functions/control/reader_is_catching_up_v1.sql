-- reader_is_catching_up_v1: whether a reading queue has yet to judge some of a source's history.
--
-- Algorithm:  the history is what the source held when it was added with `start` all, or at the
--             last seek. A lag of later messages does not count.
--             reader_progress_v1 adds up the whole backlog, so this first looks for one such
--             message on the group's own list.
-- Tables:     log_groups, those of group_metadata_v1, log_listed_v1, cursor_lag_v1 and
--             reader_progress_v1 (read)
-- Locks:      none
create or replace function queen.reader_is_catching_up_v1(p_link queen.queue_sources)
returns boolean
language plpgsql stable
as $$
declare
    v_place queen.log_groups;
    v_until timestamptz;
    v_partition_id uuid;
begin
    -- 1. Find the end of the history.
    select * into v_place from queen.log_groups where log_groups.id = p_link.group_id;
    select greatest(
               v_place.sought_at,
               case when metadata.subscription_mode = 'all' then metadata.created_at end)
    into v_until
    from queen.group_metadata_v1(p_link.source_id, v_place.consumer_group) as metadata;
    if v_until is null then
        return false;
    end if;

    -- 2. Look at the partitions that have work.
    for v_partition_id in
        select work.partition_id from queen.log_listed_v1(p_link.source_id, v_place.id) as work
    loop
        if exists (
            select
            from queen.cursor_lag_v1(v_partition_id, v_place.consumer_group) as backlog
            where backlog.lag > 0 and backlog.oldest <= v_until
        ) then
            return true;
        end if;
    end loop;

    -- 3. Until the group is seeded, its list lacks some partitions.
    if not v_place.seeding then
        return false;
    end if;
    return ((queen.reader_progress_v1(p_link)).oldest <= v_until) is true;
end
$$;
