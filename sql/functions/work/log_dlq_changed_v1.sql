-- log_dlq_changed_v1: the trigger that lists partitions with the change in their number of dead
-- letters.
--
-- Tables:     log_work (insert), log_catalog (read)
-- Locks:      that of log_work_hold_v1
create or replace function queen.log_dlq_changed_v1()
returns trigger
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    perform queen.log_work_hold_v1();
    insert into queen.log_work (queue_id, group_id, partition_id, dead)
    select k.queue_id, 0, k.id, case tg_op when 'INSERT' then d.letters else -d.letters end
    from (
        select c.partition_id, count(*) as letters
        from changed c
        group by c.partition_id
    ) as d
    cross join lateral queen.log_catalog_v1(d.partition_id) as k;
    return null;
end
$$;

create or replace trigger log_dlq_inserted after insert on queen.log_dlq
referencing new table as changed
execute function queen.log_dlq_changed_v1();
create or replace trigger log_dlq_deleted after delete on queen.log_dlq
referencing old table as changed
execute function queen.log_dlq_changed_v1();
