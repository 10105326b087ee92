-- pop_conflated_apart_v1: separates the partitions that conflating claims have taken from the
-- others.
--
-- Parameters: p_claims, p_partitions, p_caps  an element for each partition; p_conflation  by claim
-- Returns:    the first five parameters of log_pop_deliver_v2
create or replace function queen.pop_conflated_apart_v1(
    p_claims int[], p_partitions uuid[], p_caps int[], p_conflation boolean[]
)
returns table (
    claims int[], partitions uuid[], caps int[], newest_claims int[], newest_partitions uuid[]
)
language sql stable
as $$
    select array_agg(u.claim order by u.ord) filter (where not p_conflation[u.claim]),
           array_agg(u.partition_id order by u.ord) filter (where not p_conflation[u.claim]),
           array_agg(u.cap order by u.ord) filter (where not p_conflation[u.claim]),
           array_agg(u.claim order by u.ord) filter (where p_conflation[u.claim]),
           array_agg(u.partition_id order by u.ord) filter (where p_conflation[u.claim])
    from unnest(p_claims, p_partitions, p_caps) with ordinality as u (claim, partition_id, cap, ord)
$$;
