-- filter_seek_v1: the seek of a filtered group, or its preview.
--
-- Parameters: p_queue  the source; the others as of group_seek_v2
-- Returns:    as group_seek_preview_v1. Messages that the group has not judged count as matches.
-- Algorithm:  copies have the times of their originals, so only an offset is translated.
-- Tables, Locks: those of filter_move_v1, and then of group_seek_v2
create or replace function queen.filter_seek_v1(
    p_group text,
    p_queue text,
    p_partition text,
    p_moment timestamptz,
    p_offset bigint,
    p_ids text,
    p_dry_run boolean
)
returns json
language plpgsql
as $$
declare
    v_hidden queen.queues;
    v_source record;
    v_copies uuid; -- the one partition of a seek to an offset
    v_among json; -- the preview among the copies
begin
    -- 1. Find the targets in the source, and count.
    select * into v_hidden from queen.queues where name = queen.name_filter_v1(p_queue, p_group);
    select array_agg(part.id) as ids, array_agg(seek.target) as targets,
           sum(unjudged.skipped) as skipped, sum(unjudged.redelivered) as redelivered
    into v_source
    from queen.log_partition_ids_v1(v_hidden.filter_of, p_partition) as named
    cross join lateral queen.log_partition_v1(named.id) as part
    cross join lateral (
        select queen.group_seek_target_v1(row(part.*), p_moment, p_offset) as target offset 0
    ) as seek
    cross join lateral queen.filter_unjudged_v1(row(part.*), p_group, seek.target) as unjudged;
    if v_source.ids is null then
        return null;
    end if;
    v_copies := (select id from queen.log_catalog_named_v1(v_hidden.id, p_partition));
    v_among := queen.group_seek_preview_v1(
        p_group, v_hidden.name, p_partition, p_moment, queen.filter_offset_v1(v_copies, p_offset));

    -- 2. Seek. Copies may come or go until the place is locked, so translate the offset again.
    if not p_dry_run then
        perform queen.filter_move_v1(v_hidden, v_source.ids, v_source.targets);
        v_copies := (select id from queen.log_catalog_named_v1(v_hidden.id, p_partition));
        perform queen.group_seek_v2(
            p_group, v_hidden.name, p_partition,
            p_to_end => p_moment is null and p_offset is null,
            p_timestamp => coalesce(to_json(p_moment) #>> '{}', ''),
            p_ids => p_ids,
            p_offset => queen.filter_offset_v1(v_copies, p_offset))
        where p_offset is null or v_copies is not null;
    end if;
    return queen.json_extend_v1(
        json_build_object(
            'success', true,
            'dryRun', true,
            'partitions', cardinality(v_source.ids),
            'skipped', coalesce((v_among ->> 'skipped')::bigint, 0) + v_source.skipped,
            'redelivered', coalesce((v_among ->> 'redelivered')::bigint, 0) + v_source.redelivered,
            'leases', coalesce((v_among ->> 'leases')::bigint, 0),
            'newCursors', 0),
        case when p_offset is not null then json_build_object('targetOffset', p_offset) end);
end
$$;
