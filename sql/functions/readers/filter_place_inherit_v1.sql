-- filter_place_inherit_v1: turns a group that has never popped into the place of a filtered group.
-- So the start and the cursors that labels, seeks or positions have given it still hold.
--
-- Raises:     SQLSTATE 22R09 if the group has read
-- Tables:     consumer_groups_metadata, log_groups, log_consumers (update), log_jobs, log_catalog
--             (read), those of log_cursors_drop_v1
-- Locks, in order: the group's log_groups row, its cursors FOR UPDATE. The caller holds the
--             source's row FOR UPDATE.
create or replace function queen.filter_place_inherit_v1(p_source queen.queues, p_group text)
returns void
language plpgsql
as $$
declare
    c_place constant text := queen.filter_place_v1(p_group);
    c_group_id constant bigint := queen.log_group_id_v1(p_source.id, p_group);
    v_ids uuid[];
begin
    if (select conflation is not null from queen.group_metadata_v1(p_source.id, p_group))
        or exists (select from queen.log_jobs job where job.group_id = c_group_id)
    then
        raise exception 'the group "%" reads "%" without a condition; delete the group first, or '
            'use another', left(p_group, 64), left(queen.name_plain_v1(p_source.name), 64)
            using errcode = '22R09';
    elsif c_group_id is null then
        return;
    end if;

    perform from queen.log_groups where log_groups.id = c_group_id for update;
    v_ids := array(
        select consumer.partition_id
        from queen.log_partition_ids_v1(p_source.id, null) as part,
             queen.log_cursor_v1(part.id, p_group) as consumer
        where consumer.epoch >= c_group_id
    );
    perform queen.log_cursors_drop_v1(p_source.id, c_place, v_ids, p_wait => true);
    perform from queen.log_cursors_lock_v1(v_ids, array_fill(p_group, array[cardinality(v_ids)]));
    update queen.log_consumers consumer
    set consumer_group = c_place,
        skips = int8multirange(int8range(-1, consumer.committed, '[]')), -- see filter_unjudged_v1
        shelved = queen.log_unshelve_v1(row(consumer.*))
    from unnest(v_ids) as placed (id), queen.log_cursor_row_v1(placed.id, p_group) as seen
    where consumer.ctid = seen.place;
    update queen.log_groups set consumer_group = c_place where log_groups.id = c_group_id;
    update queen.consumer_groups_metadata metadata
    set consumer_group = c_place
    where metadata.queue_id = p_source.id and metadata.consumer_group = p_group;
end
$$;
