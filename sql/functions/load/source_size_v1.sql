-- source_size_v1: the messages of a queue that are pending for a group other than its readers.
--
-- Returns:    NULL if no queue reads it
-- Tables:     queue_sources, log_groups, those of queue_idle_v1 and cursor_lag_v1 (read)
-- Locks:      none
create or replace function queen.source_size_v1(p_queue_id uuid)
returns bigint
language plpgsql stable
as $$
declare
    c_readers constant bigint[] := array(
        select link.group_id from queen.queue_sources link where link.source_id = p_queue_id
    );
    v_resting bigint;
    v_active bigint;
begin
    if c_readers = '{}' then
        return null;
    end if;
    select max(resting.pending)
    into v_resting
    from queen.queue_rest_v1(p_queue_id) as resting
    where resting.follows
      and queen.log_group_id_v1(p_queue_id, resting.consumer_group) <> all (c_readers);
    select sum(slowest.lag)
    into v_active
    from queen.log_active_v1(p_queue_id) as active
    cross join lateral (
        select max(consumer.lag) as lag
        from queen.cursor_lag_v1(active.id) as consumer
        where consumer.group_id <> all (c_readers)
    ) as slowest;
    return coalesce(v_resting, 0) + coalesce(v_active, 0);
end
$$;
