-- claim_is_plain_v1: claim_is_undelayed_v1, and no limit applies. So the claim needs no admission.
create or replace function queen.claim_is_plain_v1(
    p_queue queen.queues, p_subscription queen.consumer_groups_metadata
)
returns boolean
language sql immutable
as $$
    select queen.claim_is_undelayed_v1(p_queue, p_subscription)
    and not queen.claim_is_limited_v1(p_queue, p_subscription.consumer_group);
$$;
