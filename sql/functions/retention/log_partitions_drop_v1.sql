-- log_partitions_drop_v1: deletes partitions and their cursors. The caller holds the partitions.
--
-- Returns:    their rows of the catalog
-- Algorithm:  the catalog goes first, which waits for whoever is making a cursor. log_sweep_v1
--             removes their work.
-- Tables:     log_catalog, dlq_copies and log_spared (by cascade), log_partitions, log_consumers
--             (delete), count_changes (insert), those of counts_unbanked_v1 and
--             dropped_partitions_add_v1
-- Locks, in order: log_catalog rows, log_consumers FOR UPDATE ascending by (partition_id,
--             consumer_group)
create or replace function queen.log_partitions_drop_v1(p_ids uuid[])
returns queen.log_catalog[]
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_rows queen.log_catalog[];
begin
    with gone as (delete from queen.log_catalog k where k.id = any (p_ids) returning k)
    select array_agg(g.k)
    into v_rows
    from gone g;
    insert into queen.count_changes (queue_id, group_id, messages)
    select counted.queue_id, figure.group_id, sum(figure.messages)
    from unnest(v_rows) as counted, queen.counts_unbanked_v1(row(counted.*)) as figure
    where figure.messages > 0
    group by counted.queue_id, figure.group_id;
    delete from queen.log_partitions p where p.id = any (p_ids);
    perform
    from queen.log_consumers c
    where c.partition_id = any (p_ids)
    order by c.partition_id, c.consumer_group
    for update;
    delete from queen.log_consumers c where c.partition_id = any (p_ids);
    perform queen.dropped_partitions_add_v1(v_rows, p_erased => false);
    return v_rows;
end
$$;
