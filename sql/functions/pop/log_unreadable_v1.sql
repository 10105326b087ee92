-- log_unreadable_v1: dead letters for messages of a served batch that cannot be read any more.
--
-- Parameters: p_worker      the lease id; '' = it was committed at delivery
--             p_from, p_to  aligned: runs of offsets, inclusive, in order
--             p_whole       the batch has nothing else: it is completed, for no client could
-- Returns:    whether the lease was released
-- Algorithm:  a later delivery of the same batch files nothing again. The lease ends before those at the
--             batch's end, or acks of all that was delivered would not complete it.
-- Tables:     log_consumers (update), log_dlq (insert), log_segments (read)
-- Locks:      the log_consumers row FOR UPDATE
create or replace function queen.log_unreadable_v1(p_partition_id uuid, p_group text, p_worker text,
                                                   p_from bigint[], p_to bigint[], p_whole boolean)
returns boolean
language plpgsql
as $$
declare
    v_row queen.log_consumers;
    v_end bigint;
begin
    select * into v_row from queen.log_consumers c
    where c.partition_id = p_partition_id and c.consumer_group = p_group for update;
    if not found then
        return false;
    end if;
    insert into queen.log_dlq (id, partition_id, consumer_group, "offset", error, created_at, failed_at)
    select queen.uuid_v7_v1(), p_partition_id, p_group, o.off, 'the message cannot be read',
           (select s.created_at from queen.log_segments_at_v1(array[p_partition_id], array[o.off]) as s),
           clock_timestamp()
    from unnest(p_from, p_to) as r (low, high)
    cross join lateral generate_series(r.low, r.high) as o (off)
    where not exists (select from queen.log_dlq d
                      where d.partition_id = p_partition_id and d.consumer_group = p_group and d."offset" = o.off);
    if v_row.batch_end is null or v_row.worker_id is distinct from p_worker then
        return false;
    end if;
    if not p_whole then
        v_end := v_row.batch_end;
        for i in reverse cardinality(p_from) .. 1 loop
            exit when p_to[i] <> v_end;
            v_end := p_from[i] - 1;
        end loop;
        if v_end > v_row.committed then
            update queen.log_consumers c
            set batch_end = v_end
            where c.partition_id = p_partition_id and c.consumer_group = p_group and c.batch_end > v_end;
            return false;
        end if; -- else all that could be delivered is acknowledged already
    end if;
    update queen.log_consumers c
    set committed = v_row.batch_end, total_consumed = c.total_consumed + v_row.batch_end - v_row.committed,
        batch_end = null, worker_id = null, lease_expires_at = null, lease_acquired_at = null,
        batch_retry_count = 0, attempt_offset = null, attempt_count = 0,
        released_worker = p_worker, released_from = coalesce(c.handoff_from, v_row.committed + 1),
        released_end = v_row.batch_end, released_signal = 'dlq', released_offset = v_row.batch_end,
        released_upto = v_row.batch_end, released_at = clock_timestamp(), handoff_from = null
    where c.partition_id = p_partition_id and c.consumer_group = p_group;
    return true;
end
$$;
