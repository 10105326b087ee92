-- retry_timer_json_v1: the group and the message that a key of retry_timers_v1 names, as JSON.
--
-- Tables:     log_groups (read)
-- Locks:      none
create or replace function queen.retry_timer_json_v1(p_key text)
returns json
language plpgsql stable
as $$
declare
    c_group_id constant bigint := split_part(p_key, ':', 2);
    c_partition_id constant uuid := split_part(p_key, ':', 3);
    c_offset constant bigint := split_part(p_key, ':', 4);
begin
    return json_build_object(
        'consumerGroup', (
            select g.consumer_group
            from queen.log_groups g
            where g.id = c_group_id and queen.group_is_visible_v1(g.consumer_group)
        ),
        'partitionId', case
            when queen.job_partition_is_v1(c_partition_id)
                then queen.job_id_v1(c_partition_id, c_offset)
            else c_partition_id
        end,
        'offset', c_offset);
end
$$;
