-- outbox_store_v1: moves messages from the outbox into the log, in one transaction.
--
-- Parameters: p_segments .. p_tell  as log_push_multi_v1: the packed rows
--             p_ids      those rows
--             p_repeats  rows left out because they repeat the transaction id of one of those
--             p_spread_to  aligned with p_ids: the partition that each row was packed for;
--                 NULL = its own
-- Returns:    as log_push_multi_v1; no rows if another keeper or an earlier try has moved any of
--             them
-- Algorithm:  a segment with duplicates is not stored. Only its duplicates are deleted, and the
--             keeper's next read finds the rest.
-- Tables:     outbox (delete), those of log_push_multi_v1
-- Locks, in order: outbox FOR UPDATE ascending by id, then those of log_push_multi_v1
create or replace function queen.outbox_store_v1(
    p_segments queen.segments,
    p_blobs bytea[],
    p_request_id uuid,
    p_retry boolean,
    p_tell int,
    p_ids bigint[],
    p_repeats bigint[],
    p_spread_to text[]
)
returns setof queen.push_result
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
    c_duplicate constant int := 2;
    c_all constant bigint[] := p_ids || p_repeats;
    v_locked int;
begin
    perform
    from queen.outbox o
    where o.id = any (c_all)
    order by o.id
    for update;
    get diagnostics v_locked = row_count;
    if v_locked < cardinality(c_all) then
        return;
    end if;
    return query
    with pushed as materialized (
        select *
        from queen.log_push_multi_v1(p_segments, p_blobs, p_request_id, p_retry, p_tell)
    ), items as materialized (
        select r.*, row_number() over (partition by r.queue, r.partition order by r.id) - 1 as item
        from (
            select o.id, o.queue, coalesce(u.partition, o.partition) as partition
            from unnest(p_ids, p_spread_to) as u (id, partition)
            cross join lateral (select * from queen.outbox x where x.id = u.id limit 1) as o
        ) as r
    ), kept as (
        select i.id
        from pushed s
        join unnest(p_segments.queues, p_segments.partitions)
            with ordinality as u (queue, partition, ord) on u.ord = s.ordinal
        join items i on i.queue = u.queue and i.partition = u.partition
        where s.status = c_duplicate and i.item <> all (s.dup_index)
    ), moved as (
        delete from queen.outbox o
        where o.id = any (c_all) and o.id not in (select k.id from kept k)
    )
    select *
    from pushed;
end
$$;
