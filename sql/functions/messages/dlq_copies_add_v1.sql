-- dlq_copies_add_v1: records new copies, and removes the other dead letters that they replay.
--
-- Parameters: p_copies  the caller holds their partitions, and has deleted the dead letters that
--                 were asked for
-- Algorithm:  a dead letter of the same original becomes a receipt if its group will receive the
--             copy.
--             The call then examines a partition's oldest records, more of them than it adds, and
--             deletes those whose copy is gone from both the log and the dead letters.
-- Tables:     dlq_copies, dlq_receipts (insert, delete), log_dlq (delete), log_partitions (read)
-- Locks, in order: log_dlq rows, skipping those that another transaction is removing; old copies
--             and their receipts
create or replace function queen.dlq_copies_add_v1(p_copies queen.dlq_copies[])
returns void
language plpgsql
as $$
declare
    v_served uuid[];
begin
    insert into queen.dlq_copies
    select *
    from unnest(p_copies)
    on conflict
    do nothing;

    with served as materialized (
        select d.id, c.partition_id, c."offset", d.consumer_group, d.transaction_id
        from unnest(p_copies) as c
        cross join unnest(queen.dlq_of_origin_v1(c.partition_id, c.origin)) as letter (id)
        cross join lateral (
            select e.id, e.consumer_group, e.transaction_id
            from queen.log_dlq e
            where e.id = letter.id
              and queen.dlq_group_awaits_v1(c.partition_id, e.consumer_group, c."offset")
            for update skip locked
        ) as d
    ), kept as (
        insert into queen.dlq_receipts
        select *
        from served
        on conflict
        do nothing
    )
    select array_agg(s.id)
    into v_served
    from served s;
    perform queen.dlq_delete_v1(v_served, 'replayed');

    delete from queen.dlq_copies gone
    where gone.ctid = any (array(
                  select c.ctid
                  from (
                      select n.partition_id, count(*) as added
                      from unnest(p_copies) as n
                      group by n.partition_id
                  ) as t
                  cross join lateral queen.log_partition_v1(t.partition_id) as p
                  cross join lateral (
                      select o.ctid, o."offset"
                      from queen.dlq_copies o
                      where o.partition_id = p.id and o."offset" < p.log_start
                      order by o."offset"
                      limit 2 * t.added + 20
                  ) as c
                  where c."offset" is distinct from (
                            select min(d."offset")
                            from queen.log_dlq d
                            where d.partition_id = p.id and d."offset" >= c."offset"
                        )
              ));
end
$$;
