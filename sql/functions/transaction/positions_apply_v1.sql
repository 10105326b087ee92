-- positions_apply_v1: moves the cursors that transaction_lock_v1 has locked, and ends their leases as a seek does.
--
-- Algorithm:  a NULL offset returns the cursor to where the group's subscription starts.
-- Tables:     log_consumers, consumer_groups_metadata (update)
-- Locks:      consumer_groups_metadata of cursors that move back, by group and then ascending by queue
create or replace function queen.positions_apply_v1(p_positions jsonb)
returns void
language plpgsql
as $$
declare
    v_now constant timestamptz := clock_timestamp();
    v_back record;
begin
    for v_back in
        with moved as (
            update queen.log_consumers c
            set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at, committed,
                 batch_retry_count, attempt_offset, attempt_count, expiries)
                = (select * from queen.cursor_reset_v1(v_now, coalesce(r.next_offset - 1,
                                                       queen.log_offset_at_v1(r.partition_id, m.subscription_timestamp)))),
                position_metadata = case when r.next_offset is not null then r.metadata end
            from queen.positions_rows_v1(p_positions) as r
            join queen.consumer_groups_metadata m using (queue_id, consumer_group)
            join queen.log_consumers earlier using (partition_id, consumer_group)
            where c.partition_id = r.partition_id and c.consumer_group = r.consumer_group
            returning r.queue_id, r.consumer_group, c.committed < earlier.committed as back
        )
        select x.consumer_group, array_agg(distinct x.queue_id) as queue_ids
        from moved x where x.back group by x.consumer_group order by x.consumer_group
    loop
        perform queen.group_moved_v1(v_back.queue_ids, v_back.consumer_group);
    end loop;
end
$$;
