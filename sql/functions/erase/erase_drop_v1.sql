-- erase_drop_v1: deletes the partitions of a name with their cursors and the filtered groups'
-- copies, and records them as erased.
--
-- Returns:    the messages that they still stored; NULL = a lock was not free, and nothing changed
-- Algorithm:  its waits end before PostgreSQL looks for a deadlock. A transaction with positions
--             holds a row of the catalog while it waits for a partition, and must not be the one
--             that fails.
-- Tables:     log_deleted_partitions (insert), job_attempts, retired_partitions (delete), those of
--             the functions called
-- Locks, in order: that of log_sweep_turn_await_v1, the queues row KEY SHARE, the name's row of
--             retired_partitions, log_partitions FOR NO KEY UPDATE ascending by id, those of
--             log_partitions_drop_v1, jobs_delete_v1 and log_settle_v1, waiting at most 0.2 s for
--             each
create or replace function queen.erase_drop_v1(p_queue_id uuid, p_partition text)
returns bigint
language plpgsql
set lock_timeout = '200ms'
as $$
declare
    v_queue_ids uuid[]; -- with the hidden queues
    v_ids uuid[];
    v_copies uuid[];
    v_group_ids bigint[];
    v_rows queen.log_catalog[];
    v_messages bigint;
begin
    if not exists (
        select from queen.partitions_named_v1(p_queue_id, p_partition)
        union all
        select where (queen.log_partition_retired_v1(p_queue_id, p_partition)).id is not null
    ) then
        return 0;
    end if;

    -- 1. Forget what the cleanup has left. Then lock the partitions, which a push may just have
    --    resumed, and count what was pushed since the clear.
    perform queen.log_sweep_turn_await_v1();
    select queen.queue_with_filters_v1(queues.name)
    into v_queue_ids
    from queen.queues
    where queues.id = p_queue_id
    for key share;
    if not found then
        return 0;
    end if;
    delete from queen.retired_partitions retired
    where retired.queue_id = any (v_queue_ids)
      and retired.digest = queen.retired_digest_v1(p_partition);
    v_ids := queen.log_partitions_lock_v1(
        array(select queen.partitions_named_v1(p_queue_id, p_partition)), p_wait => true);
    if v_ids = '{}' then
        return 0;
    end if;
    select coalesce(sum(partition.last_offset + 1 - partition.log_start), 0)
    into v_messages
    from unnest(v_ids) as locked (id), queen.log_partition_v1(locked.id) as partition;

    -- 2. Delete them as the cleanup does. If no step follows, the keeper deletes their messages.
    --    The copies follow in this transaction, or those of the next push would go too. By now the
    --    keeper's last commit of them has ended, because it needs a cursor of the source.
    v_rows := queen.log_partitions_drop_v1(v_ids);
    v_copies := queen.log_partitions_lock_v1(
        array(
            select copies.id
            from unnest(v_queue_ids[2:]) as hidden (id),
                 queen.log_catalog_named_v1(hidden.id, p_partition) as copies
        ),
        p_wait => true);
    if v_copies <> '{}' then
        v_rows := v_rows || queen.log_partitions_drop_v1(v_copies);
        v_ids := v_ids || v_copies;
    end if;
    perform queen.log_totals_add_v1(v_rows, p_after => null, p_activity => null);
    perform queen.dropped_partitions_add_v1(v_rows, p_erased => true);
    insert into queen.log_deleted_partitions (partition_id) select unnest(v_ids);

    -- 3. Delete the rows that groups have added since the clear. History names no partition, so it
    --    would pass to the jobs that get these offsets next.
    v_group_ids := array(
        select log_groups.id from queen.log_groups where log_groups.queue_id = any (v_queue_ids)
    );
    perform queen.jobs_delete_v1(reader.id, dropped.id)
    from unnest(0::bigint || v_group_ids) as reader (id), unnest(v_ids) as dropped (id);
    if exists (select from unnest(v_ids) as id where queen.job_partition_is_v1(id)) then
        delete from queen.job_attempts where job_attempts.group_id = any (v_group_ids);
    end if;
    perform queen.log_settle_v1(v_ids);
    return v_messages;
exception when lock_not_available then
    return null;
end
$$;
