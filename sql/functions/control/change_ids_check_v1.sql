-- change_ids_check_v1: refuses a change in one partition if its request names the ids of another
-- partition, lease or message.
--
-- Parameters: p_ids  as change_ids_json() writes them; '' = none
--             p_queue, p_partition, or p_partition_id  the partition, or one job
--             p_ends_all  the change ends every lease there, so the ids must mean each live one
-- Returns:    p_group, so that the change can take it from here
-- Raises:     22023 with a field that does not fit
-- Algorithm:  Default may be two partitions, and the ids must fit one of them.
-- Tables:     queues, those of change_ids_misfit_v1 (read)
-- Locks:      none
create or replace function queen.change_ids_check_v1(
    p_ids text,
    p_group text,
    p_queue text,
    p_partition text,
    p_partition_id uuid default null,
    p_ends_all boolean default false
)
returns text
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_queue_id uuid;
    v_target record;
    v_cursor queen.log_consumers;
    v_misfit text;
    v_field text;
    v_fits boolean := false;
begin
    if p_ids = '' then
        return p_group;
    end if;
    v_queue_id := (select q.id from queen.queues q where q.name = p_queue);
    v_field := p_ids::json -> 0 ->> 'field';
    for v_target in
        select k.id, k.job
        from queen.lease_partitions_named_v1(v_queue_id, p_partition) as k
        union all
        select queen.job_partition_v1(p_partition_id), queen.job_offset_v1(p_partition_id)
        where p_partition_id is not null
    loop
        v_misfit := queen.change_ids_misfit_v1(
            p_ids, v_target.id, p_group, v_target.job, p_ends_all or p_partition_id is not null);
        v_fits := v_fits or v_misfit is null;
        v_field := coalesce(v_misfit, v_field);
        continue when not p_ends_all;
        select * into v_cursor from queen.log_cursor_v1(v_target.id, p_group);
        if (v_misfit is not null and queen.lease_is_live_v1(v_cursor, clock_timestamp()))
            or exists (
                select
                from queen.jobs_in_state_v1(
                    queen.log_group_id_v1(v_queue_id, p_group),
                    v_target.id, v_cursor.jobs_floor, 'running') as j
                where not queen.change_ids_name_v1(p_ids, j)
            )
        then
            raise exception '% is not that of every lease that this would end, '
                'so nothing was changed; leave it out to act without it',
                v_field
                using errcode = '22023';
        end if;
    end loop;
    if not v_fits then
        raise exception '% is not that of this partition or its lease, so nothing was changed; '
            'leave it out to act without it',
            v_field
            using errcode = '22023';
    end if;
    return p_group;
end
$$;
