-- why_leases_v1: whether the holders of the live leases of ordered partitions work, and how fast.
--
-- Parameters: aligned: the cursors with a live lease, and some that were acked lately.
--             p_passing  it is between two leases, and the one that has ended counts as live
-- Returns:    a row for each cursor of a live lease.
--             sign  working: its next ack is not overdue; renewed: of why_renews_v1;
--                 unknown: it was never renewed, and no ack has shown the group's pace;
--                 silent: none of these
--             seconds_each  its time for one message; NULL = unknown
-- Algorithm:  a pace is measured from a pop to the last ack under its lease, in all partitions of
--             the lease. A lease without an ack has the pace of the batches before it in its
--             partitions, or else that of its group.
--             A redelivery must show a sign of its own, because the batch may crash its consumer.
-- Tables:     log_consumers (read)
-- Locks:      none
create or replace function queen.why_leases_v1(
    p_partition_ids uuid[], p_groups text[], p_passing boolean[], p_now timestamptz
)
returns table (
    partition_id uuid, consumer_group text, lease_id text, sign text, seconds_each numeric
)
language plpgsql stable strict
as $$
#variable_conflict use_column
declare
    c_slack constant numeric := 10; -- seconds that any ack may be late
begin
    return query
    -- 1. Find what each cursor's last acks have completed: a part of its batch, or the last batch.
    with cursors as materialized (
        select consumer.partition_id, consumer.consumer_group, consumer.lease_acquired_at,
               consumer.lease_expires_at,
               case
                   when queen.lease_is_live_v1(row(consumer.*), p_now) then consumer.worker_id
                   when chosen.is_passing then acked.acked_lease
               end as lease_id,
               queen.delivery_size_v1(row(consumer.*), consumer.committed + 1) as messages,
               consumer.attempt_count > 1 or queen.lease_is_retry_v1(row(consumer.*)) as is_repeat,
               consumer.renewed_at,
               (consumer.sizing).renew_at - interval '1 second' as renewed_by_ack_at,
               acked.*,
               queen.cursor_consumed_at_v1(row(consumer.*), p_now) as acked_at,
               case
                   when consumer.lease_conflated then 1
                   else consumer.committed + 1 - acked.head
               end as completed
        from unnest(p_partition_ids, p_groups, p_passing) as chosen (id, consumer_group, is_passing)
        cross join lateral queen.log_cursor_v1(chosen.id, chosen.consumer_group) as consumer
        left join lateral (
            select consumer.worker_id, consumer.lease_acquired_at, consumer.attempt_offset
            where consumer.committed between consumer.attempt_offset and consumer.batch_end - 1
            union all
            select consumer.released_worker, consumer.released_leased_at, consumer.released_head
            where consumer.released_signal is null and consumer.released_upto = consumer.committed
        ) as acked (acked_lease, began_at, head) on true
    ),
    -- 2. Measure each lease that has had an ack.
    paces as materialized (
        select cursors.consumer_group, cursors.acked_lease as lease_id,
               max(cursors.acked_at) as acked_at,
               extract(epoch from max(cursors.acked_at) - min(cursors.began_at))
                   / sum(cursors.completed) as seconds_each
        from cursors
        where cursors.acked_at > cursors.began_at and cursors.completed > 0
        group by cursors.consumer_group, cursors.acked_lease,
                 case when cursors.acked_lease is null then cursors.began_at end
    ),
    group_paces as (
        select paces.consumer_group, avg(paces.seconds_each) as seconds_each
        from paces
        group by paces.consumer_group
    ),
    -- 3. Add up the partitions of each live lease.
    leases as (
        select cursors.consumer_group, cursors.lease_id,
               array_agg(cursors.partition_id) as partition_ids,
               min(cursors.lease_acquired_at) as leased_at,
               min(cursors.lease_expires_at) as expires_at,
               max(cursors.renewed_at) as renewed_at,
               max(cursors.renewed_by_ack_at) as renewed_by_ack_at,
               sum(cursors.messages) as messages,
               bool_or(cursors.is_repeat) as is_repeat,
               avg(earlier.seconds_each) as seconds_each
        from cursors
        left join paces as earlier
            on (earlier.consumer_group, earlier.lease_id)
                = (cursors.consumer_group, cursors.acked_lease)
        where cursors.lease_id is not null
        group by cursors.consumer_group, cursors.lease_id
    )
    -- 4. Judge it.
    select unnest(leases.partition_ids), leases.consumer_group, leases.lease_id,
           case
               when extract(epoch from p_now - own.acked_at) < c_slack + 3 * own.seconds_each
                   then 'working'
               when queen.why_renews_v1(
                   leases.leased_at,
                   greatest(
                       leases.renewed_at,
                       -- stands in for the acks in partitions that have come to rest
                       case when own.acked_at is null then leases.renewed_by_ack_at end),
                   leases.expires_at, p_now)
                   then 'renewed'
               when own.acked_at is not null or leases.is_repeat then 'silent'
               when pace.seconds_each is null and leases.renewed_at > leases.leased_at then 'silent'
               when pace.seconds_each is null then 'unknown'
               when extract(epoch from p_now - leases.leased_at)
                   < c_slack + 1.5 * leases.messages * pace.seconds_each
                   then 'working'
               else 'silent'
           end,
           pace.seconds_each
    from leases
    left join paces as own using (consumer_group, lease_id)
    left join group_paces using (consumer_group)
    cross join lateral (
        select coalesce(own.seconds_each, leases.seconds_each, group_paces.seconds_each)
    ) as pace (seconds_each);
end
$$;
