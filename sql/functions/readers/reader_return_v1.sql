-- reader_return_v1: gives back the leases of a claim that were not acked, so that any keeper can
-- try again.
--
-- Parameters: p_group_id, p_lease  as of reader_claim_v1; p_partition_ids  those of the claim
--             p_obstacle, p_detail  as of reader_obstacle_v1; NULL = there is nothing to report
-- Algorithm:  if a commit of the claim is still running, either it or this call finds no lease.
-- Tables:     log_groups (read), those of reader_obstacle_v1 and log_pop_return_v1
-- Locks, in order: those of the two functions. It waits at most 1 s for each.
create or replace function queen.reader_return_v1(
    p_group_id bigint, p_lease text, p_partition_ids uuid[], p_obstacle text, p_detail text
)
returns void
language plpgsql
set lock_timeout = '1s'
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    if p_obstacle is not null then
        perform queen.reader_obstacle_v1(p_group_id, p_obstacle, p_detail);
    end if;
    perform queen.log_pop_return_v1(p_partition_ids, place.consumer_group, p_lease)
    from queen.log_groups place
    where place.id = p_group_id;
end
$$;
