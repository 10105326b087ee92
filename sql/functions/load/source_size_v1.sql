-- source_size_v1: the messages of a queue that are pending for a group other than its readers.
--
-- Returns:    NULL if the queue has no reader
-- Algorithm:  it reads only the work lists of those groups, so a reader that is far behind costs
--             nothing. A group that is being seeded counts where it has cursors.
-- Tables:     queue_sources, log_groups, those of log_listed_v1 and cursor_lag_v1 (read)
-- Locks:      none
create or replace function queen.source_size_v1(p_queue_id uuid)
returns bigint
language plpgsql stable
as $$
declare
    v_groups bigint[];
begin
    if not exists (select from queen.queue_sources link where link.source_id = p_queue_id) then
        return null;
    end if;
    v_groups := array(
        select consumer.id
        from queen.log_groups consumer
        where consumer.queue_id = p_queue_id
          and not exists (select from queen.queue_sources link where link.group_id = consumer.id)
    );
    return (
        select coalesce(sum(slowest.lag), 0)
        from (
            select distinct listed.partition_id
            from unnest(v_groups) as consumer (id),
                 queen.log_listed_v1(p_queue_id, consumer.id) as listed
        ) as active
        cross join lateral (
            select max(consumer.lag) as lag
            from queen.cursor_lag_v1(active.partition_id) as consumer
            where consumer.group_id = any (v_groups)
        ) as slowest
    );
end
$$;
