-- log_partition_deleted_v1: the trigger that refuses to delete a partition that the catalog still
-- has.
--
-- Its name could never be used again. The trigger also has the partition's bytes taken off, and
-- its entries in the feed deleted.
-- Tables:     log_catalog (read), those of log_recount_add_v1 and feed_cut_add_v1
create or replace function queen.log_partition_deleted_v1()
returns trigger
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    if exists (select from deleted d, queen.log_catalog_v1(d.id)) then
        raise exception 'partitions are deleted by log_partitions_drop_v1' using errcode = '40001';
    end if;
    perform queen.log_recount_add_v1(d.queue_id, d.id) from deleted d;
    perform queen.feed_cut_add_v1(d.queue_id, d.id, d.log_start, d.last_offset + 1)
    from deleted d
    where d.log_start <= d.last_offset;
    return null;
end
$$;

create or replace trigger log_partition_deleted after delete on queen.log_partitions
referencing old table as deleted
execute function queen.log_partition_deleted_v1();
