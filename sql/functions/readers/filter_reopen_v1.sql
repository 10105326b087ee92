-- filter_reopen_v1: for a filtered group that has lost its cursors and kept its subscription,
-- judges the messages from the subscription's start on, which may have changed.
--
-- Algorithm:  it leaves out the partitions in which the group has been moved since.
-- Tables, Locks: those of filter_move_v1
create or replace function queen.filter_reopen_v1(p_hidden queen.queues)
returns void
language plpgsql
as $$
begin
    perform queen.filter_move_v1(p_hidden, array_agg(part.id), array_agg(target))
    from queen.group_metadata_v1(p_hidden.id, p_hidden.filter_group) as subscription,
         queen.log_subscription_start_v1(subscription) as start,
         queen.log_partition_ids_v1(p_hidden.filter_of, null) as listed,
         queen.log_partition_v1(listed.id) as part,
         queen.log_offset_at_v1(part.id, start.moment, start.epoch) as target,
         queen.filter_unjudged_v1(row(part.*), p_hidden.filter_group, target) as unjudged
    where unjudged.is_before
      and not exists (
          select
          from queen.log_partition_named_v1(p_hidden.id, part.name) as copies,
               queen.log_cursors_v1(row(copies.*))
      );
end
$$;
