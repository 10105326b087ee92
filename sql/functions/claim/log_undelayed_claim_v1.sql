-- log_undelayed_claim_v1: the length of a lease, if the queue has this name and the group's claims
-- are undelayed (claim_is_undelayed_v1).
--
-- Parameters: p_queue  NULL = any name; p_seconds  as of lease_seconds_v1
-- Returns:    one row or none. limited: the caller must ask group_admit_v1 or log_pop_admit_v1.
-- Tables:     queues, consumer_groups_metadata (read)
-- Locks:      none
create or replace function queen.log_undelayed_claim_v1(
    p_queue_id uuid, p_queue text, p_group text, p_seconds int
)
returns table (lease_seconds int, name text, dies_whole boolean, limited boolean)
language sql stable
as $$
    select queen.lease_seconds_v1(row(q.*), m.consumer_group, p_seconds), q.name,
           queen.batch_dies_whole_v1(row(q.*), m.consumer_group),
           queen.claim_is_limited_v1(row(q.*), m.consumer_group)
    from queen.queues q
    join queen.consumer_groups_metadata m on m.queue_id = q.id and m.consumer_group = p_group
    where q.id = p_queue_id
      and (q.name = p_queue) is not false
      and queen.claim_is_undelayed_v1(q, m)
    offset 0;
$$;
