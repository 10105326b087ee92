-- pop_targets_v1: numbers the distinct (queue, partition, group) of claims, which then share one
-- search.
--
-- Parameters: by claim, as of log_pop_multi_v1; p_ids  the queues; p_holds  of log_pop_hold_v1
-- Returns:    claim_targets  by claim; NULL if it is held, or its group is not registered. The
--                 others are by target.
create or replace function queen.pop_targets_v1(
    p_ids uuid[], p_partitions text[], p_groups text[], p_registered boolean[], p_holds int[]
)
returns table (claim_targets int[], ids uuid[], partitions text[], groups text[])
language sql stable
as $$
    select array_agg(case when u.registered and u.hold is null then u.target end order by u.ord),
           array_agg(u.id order by u.target) filter (where u.first),
           array_agg(u.partition order by u.target) filter (where u.first),
           array_agg(u.consumer_group order by u.target) filter (where u.first)
    from (
        select w.*,
               dense_rank() over (order by w.id, w.partition, w.consumer_group)::int as target,
               row_number() over (partition by w.id, w.partition, w.consumer_group order by w.ord)
                   = 1 as first
        from unnest(p_ids, p_partitions, p_groups, p_registered, p_holds)
            with ordinality as w (id, partition, consumer_group, registered, hold, ord)
    ) as u
$$;
