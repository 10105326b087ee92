-- positions_rows_v1: the positions of a transaction as rows. Of several for one cursor, the last
-- counts.
--
-- Parameters: p_positions  [{queue (stored name), partition, group, mode, offset, metadata}],
--                 checked by the worker
-- Returns:    place counts from 0; the ids are NULL for what does not exist
-- Algorithm:  where Default has two partitions, a position is for the one with the message before
--             it.
-- Tables:     queues, log_catalog (read)
create or replace function queen.positions_rows_v1(p_positions jsonb)
returns table (
    place bigint,
    queue text,
    partition text,
    consumer_group text,
    mode text,
    next_offset bigint,
    metadata text,
    queue_id uuid,
    partition_id uuid
)
language sql stable
as $$
    select distinct on (u.queue, n.name, u."group") u.ordinality - 1,
                    u.queue, n.name, u."group", u.mode, u."offset", u.metadata, q.id, p.id
    from rows from (jsonb_to_recordset(p_positions) as (
            queue text, partition text, "group" text, mode text, "offset" bigint, metadata text))
        with ordinality as u
    left join lateral (select x.id from queen.queues x where x.name = u.queue limit 1) as q on true
    cross join lateral queen.partition_meant_v1(q.id, u.partition, u."offset" - 1) as n (name)
    left join lateral queen.log_catalog_named_v1(q.id, n.name) as p on true
    order by u.queue, n.name, u."group", u.ordinality desc;
$$;
