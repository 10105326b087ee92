-- queue_additions_v1: the additions that a stored count does not include yet. Always one row.
--
-- Parameters: p_stored  all NULL if the queue has no count
-- Returns:    messages  their sum; NULL if one is of unknown size, or p_stored cannot be continued
--             writers   their keys
-- Algorithm:  it looks only for the transactions that p_stored has not seen, and so passes no
--             deleted row. A count from the future of the transaction ids was restored from
--             another cluster.
-- Tables:     queue_additions (read)
-- Locks:      none
create or replace function queen.queue_additions_v1(p_queue_id uuid, p_stored queen.queue_sizes)
returns table (messages bigint, writers xid8[])
language sql stable
as $$
    select case when origin.is_known then added.messages end, added.writers
    from (
        select p_stored.unseen_from <= pg_snapshot_xmax(pg_current_snapshot()) as is_known
    ) as origin
    cross join lateral (
        select case
                   when count(*) = count(addition.messages)
                       then coalesce(sum(addition.messages), 0)::bigint
               end as messages,
               coalesce(array_agg(addition.writer), '{}') as writers
        from (
            select later.writer, later.messages
            from queen.queue_additions later
            where later.queue_id = p_queue_id
              and later.writer >= case when origin.is_known then p_stored.unseen_from else '0' end
            union all
            select running.writer, running.messages
            from unnest(p_stored.unseen) as unseen (writer)
            cross join lateral (
                select *
                from queen.queue_additions
                where queue_additions.queue_id = p_queue_id
                  and queue_additions.writer = unseen.writer
                limit 1
            ) as running
            where origin.is_known and unseen.writer < p_stored.unseen_from
        ) as addition
    ) as added;
$$;
