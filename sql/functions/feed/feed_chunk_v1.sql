-- feed_chunk_v1: the entries of a range of positions that the caller may see and a filter admits,
-- in the feed's order.
--
-- Parameters: p_filter  a NULL member admits all. Queues are patterns for `like`. The caller
--                       applies `since`.
-- Algorithm:  each queue is judged once, and only then each of its partitions. If the filter names
--             far fewer partitions than the queue has entries, only those are looked up.
-- Tables:     feed_entries, log_partitions (read), those of the functions called
-- Locks:      none
create or replace function queen.feed_chunk_v1(
    p_tenant uuid, p_from bigint, p_upto bigint, p_filter queen.feed_filter
)
returns table (
    "position" bigint, ts timestamptz, queue text, partition text, partition_id uuid,
    end_offset bigint
)
language sql stable
as $$
    select entry.position, entry.ts, chosen.name, part.label, listed.partition_id, entry.end_offset
    from (
        select named.name, of_queue.queue_id, of_queue.entries
        from (
            select found.queue_id, array_agg(found.entry) as entries
            from (
                select stored as entry, stored.queue_id
                from queen.feed_entries stored
                where stored.tenant = p_tenant
                  and stored.position between p_from and p_upto
                offset 0 -- or the plan may read a whole index that is sorted for the grouping
            ) as found
            group by found.queue_id
        ) as of_queue
        cross join lateral queen.feed_queue_v1(p_tenant, of_queue.queue_id) as q
        cross join lateral (select queen.name_plain_v1(q.name) offset 0) as named (name)
        where queen.scope_covers_v1(
              q.name, (select queen.scope_queues_v1()),
              (select queen.claim_prefixes_v1(queen.scope_queues_v1())))
          and (q.namespace = p_filter.namespace) is not false
          and (named.name like any (p_filter.queues)) is not false
        offset 0
    ) as chosen
    cross join lateral (
        select own.partition_id, array_agg(own) as entries
        from unnest(chosen.entries) as own
        where (4 * cardinality(p_filter.partitions) < cardinality(chosen.entries)) is not true
           or own.partition_id = any (array(
               select meant.id
               from unnest(p_filter.partitions) as asked (name),
                    queen.partitions_named_v1(chosen.queue_id, asked.name) as meant (id)))
        group by own.partition_id
    ) as listed
    cross join lateral (
        select queen.partition_label_v1(p.name), cleared.upto
        from queen.log_partition_v1(listed.partition_id) as p,
             queen.log_cleared_v1(chosen.queue_id, listed.partition_id) as cleared
        offset 0
    ) as part (label, cleared_upto)
    cross join lateral unnest(listed.entries) as entry
    where (part.label = any (p_filter.partitions)) is not false
      and (p_filter.shard_count is null
           or not coalesce(chosen.name like any (p_filter.shard_queues), true)
           or queen.feed_shard_v1(part.label, p_filter.shard_count) = p_filter.shard_index)
      and (entry.end_offset <= part.cleared_upto) is not true
    order by entry.position, entry.place;
$$;
