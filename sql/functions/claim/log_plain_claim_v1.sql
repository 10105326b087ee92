-- log_plain_claim_v1: log_undelayed_claim_v1, if no limit applies (claim_is_plain_v1).
--
-- Returns:    one row or none
-- Tables:     queues, consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.log_plain_claim_v1(
    p_queue_id uuid, p_queue text, p_group text, p_seconds int
)
returns table (lease_seconds int, name text, dies_whole boolean)
language sql stable
as $$
    select q.lease_seconds, q.name, q.dies_whole
    from queen.log_undelayed_claim_v1(p_queue_id, p_queue, p_group, p_seconds) as q
    where not q.limited;
$$;
