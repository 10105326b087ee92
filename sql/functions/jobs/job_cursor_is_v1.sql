-- job_cursor_is_v1: whether a group leases each message of a partition by itself. Never NULL.
--
-- Conflating groups and stream queries read a job partition in order, like any other.
-- Tables:     log_catalog, consumer_groups_metadata, log_groups (read)
-- Locks:      none
create or replace function queen.job_cursor_is_v1(p_partition_id uuid, p_group text)
returns boolean
language plpgsql stable
as $$
begin
    if queen.job_partition_is_v1(p_partition_id) is not true then
        return false;
    end if;
    return not queen.job_group_is_ordered_v1(
            p_group,
            (
                select m.conflation or g.keeps_state
                from queen.consumer_groups_metadata m
                left join lateral queen.log_group_v1(m.queue_id, m.consumer_group) as g on true
                where m.queue_id
                          = (select k.queue_id from queen.log_catalog_v1(p_partition_id) as k)
                  and m.consumer_group = p_group
            ));
end
$$;
