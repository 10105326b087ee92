-- group_start_time_v1: the time at which a group's cursors started; NULL = it is not subscribed.
--
-- Tables:     log_groups, consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.group_start_time_v1(p_group_id bigint)
returns timestamptz
language plpgsql stable
as $$
begin
    return (
        select coalesce(nullif(g.cursors_from, 'infinity'), m.subscription_timestamp)
        from queen.log_groups g
        left join queen.consumer_groups_metadata m using (queue_id, consumer_group)
        where g.id = p_group_id and g.cursors_from is not null
    );
end
$$;
