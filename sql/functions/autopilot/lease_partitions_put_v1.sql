-- lease_partitions_put_v1: records the partitions of the claims that the broker sized and that have
-- several.
--
-- Parameters: as log_pop_serve_v1. A partition that the claim did not get does no harm, because a
--             renewal checks each.
-- Tables:     lease_partitions (insert, update)
-- Locks:      its own rows. A claim that got nothing is repeated under the same lease id.
create or replace function queen.lease_partitions_put_v1(
    p_claims int[],
    p_partition_ids uuid[],
    p_groups text[],
    p_workers text[],
    p_auto_ack boolean[],
    p_chosen text[]
)
returns void
language plpgsql
as $$
begin
    insert into queen.lease_partitions (worker_id, consumer_group, partition_ids)
    select p_workers[u.claim], u.consumer_group, array_agg(u.id)
    from unnest(p_claims, p_partition_ids, p_groups) as u (claim, id, consumer_group)
    where p_chosen[u.claim] is not null and not p_auto_ack[u.claim]
    group by u.claim, u.consumer_group
    having count(*) > 1
    on conflict (worker_id)
    do update
    set consumer_group = excluded.consumer_group, partition_ids = excluded.partition_ids;
end
$$;
