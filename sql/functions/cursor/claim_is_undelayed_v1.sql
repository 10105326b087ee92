-- claim_is_undelayed_v1: whether no option of the queue or the subscription delays or changes a
-- delivery, except a limit.
--
-- The ready board and the short statements serve only such claims, and leave the others to
-- log_pop_multi_v1.
-- So every option that claim_hold_v1 reads belongs here too. Never true before the group's first
-- pop.
create or replace function queen.claim_is_undelayed_v1(
    p_queue queen.queues, p_subscription queen.consumer_groups_metadata
)
returns boolean
language sql immutable
as $$
    select p_queue.delayed_processing = 0
    and p_queue.window_buffer = 0
    and p_queue.min_pop_wait_time = 0
    and not p_subscription.conflation
    and queen.claim_pause_v1(p_queue, p_subscription.consumer_group) is null
    and p_subscription.consumer_group <> all (p_queue.removed_groups)
    and p_queue.cleared_before is null;
$$;
