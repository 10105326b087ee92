-- log_partition_changed_v1: the trigger that lists a dormant partition when it is pushed to.
--
-- It also lists a partition that has lost messages, and copies the times of the oldest rows to the
-- catalog.
-- Algorithm:  the updater holds the partition, so no existing row of log_work can be leaving.
-- Tables:     log_work (insert), log_catalog (update), log_groups (read), those of
--             log_spared_changed_v1, log_recount_add_v1 and feed_cut_add_v1
-- Locks:      the log_catalog row; those of log_recount_add_v1 and log_work_hold_v1
create or replace function queen.log_partition_changed_v1()
returns trigger
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
begin
    if old.spared_until is not null then
        perform queen.log_spared_changed_v1(old, new);
    elsif (old.oldest_live_at, old.oldest_txn_at) is distinct from (
            new.oldest_live_at, new.oldest_txn_at)
    then
        update queen.log_catalog k
        set oldest_live_at = new.oldest_live_at, oldest_txn_at = new.oldest_txn_at
        where k.id = new.id;
    end if;
    if old.log_start <> new.log_start then
        perform queen.log_recount_add_v1(new.queue_id, new.id);
        perform queen.feed_cut_add_v1(new.queue_id, new.id, old.log_start, new.log_start)
        where old.log_start <= old.last_offset;
    end if;
    if old.last_offset <> new.last_offset or old.log_start <> new.log_start then
        perform queen.log_work_hold_v1();
        insert into queen.log_work (queue_id, group_id, partition_id)
        select new.queue_id, g.id, new.id
        from (
            select 0
            union all
            select x.id
            from queen.log_groups x
            where x.queue_id = new.queue_id and old.last_offset <> new.last_offset
        ) as g (id)
        where g.id <> all (array(
                      select w.group_id
                      from queen.log_work w
                      where w.partition_id = new.id and w.shelved_until = '-infinity'
                  ));
    end if;
    return null;
end
$$;

create or replace trigger log_partition_changed after update on queen.log_partitions for each row
when (old.dormant or (old.log_start, old.oldest_live_at, old.oldest_txn_at)
                     is distinct from (new.log_start, new.oldest_live_at, new.oldest_txn_at)
      or (old.last_offset < old.spared_until and new.last_offset >= old.spared_until))
execute function queen.log_partition_changed_v1();
