-- reader_moved_at_v1: when a reading queue's group last acked, or last became able to.
--
-- Algorithm:  a lease does not count, because a keeper that keeps crashing takes leases too.
-- Tables:     log_totals, log_consumers, consumer_groups_metadata, system_state, those of
--             log_active_v1 (read)
-- Locks:      none
create or replace function queen.reader_moved_at_v1(p_source queen.queues, p_place queen.log_groups)
returns timestamptz
language plpgsql stable
as $$
declare
    c_acked_at constant timestamptz := greatest(
        (select totals.active_at from queen.log_totals_v1(p_source.id, p_place.id) as totals),
        (
            select max(queen.cursor_consumed_at_v1(consumer, statement_timestamp()))
            from queen.log_active_v1(p_source.id) as active,
                 queen.log_cursor_v1(active.id, p_place.consumer_group) as consumer
        ));
begin
    return greatest(
        c_acked_at,
        c_acked_at + queen.rate_window_v1(p_source, p_place.consumer_group),
        p_source.reopened_at,
        p_place.sought_at,
        (
            select metadata.created_at
            from queen.group_metadata_v1(p_source.id, p_place.consumer_group) as metadata
        ),
        (
            select system_state.updated_at
            from queen.system_state
            where system_state.key = 'maintenance_mode'
        ),
        '-infinity');
end
$$;
