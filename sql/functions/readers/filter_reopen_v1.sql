-- filter_reopen_v1: for a filtered group that has lost its cursors and kept its subscription,
-- brings the subscription's start into the judged range.
--
-- Tables, Locks: those of filter_restart_v1
create or replace function queen.filter_reopen_v1(p_hidden queen.queues)
returns void
language plpgsql
as $$
begin
    perform queen.filter_restart_v1(
        p_hidden, array_agg(part.id),
        array_agg(queen.log_offset_at_v1(part.id, start.moment, start.epoch)))
    from queen.group_metadata_v1(p_hidden.id, p_hidden.filter_group) as subscription,
         queen.log_subscription_start_v1(subscription) as start,
         queen.log_partition_ids_v1(p_hidden.filter_of, null) as part;
end
$$;
