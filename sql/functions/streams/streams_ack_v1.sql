-- streams_ack_v1: the ack of a cycle, in its transaction.
--
-- Parameters: p_partition_id, p_group  the cursor, or a job
--             p_lease    lease id; must be the live one
--             p_ok       false: the lease is released, the cursor stays
--             p_count    messages; NULL = the whole batch
--             p_release  true: the whole batch is committed; false: p_count messages are (of a conflated
--                        lease: all that its message stands for), the lease stays
-- Returns:    error (NULL = done), count (messages committed), released
-- Algorithm:  a job or a retry is a batch of one message, whose lease ends with it.
-- Tables:     log_consumers (update), log_segments (read), those of job_ack_v1 and queue_size_forget_absent_v1
-- Locks:      the log_consumers row FOR UPDATE, those of job_ack_v1
create or replace function queen.streams_ack_v1(p_partition_id uuid, p_group text, p_lease text, p_ok boolean,
                                                p_count int, p_release boolean,
                                                out error text, out count int, out released boolean)
language plpgsql
as $$
declare
    c_gone constant text := 'invalid or expired lease';
    v_row queen.log_consumers;
    v_to record;
    v_offset bigint := queen.job_offset_v1(p_partition_id);
begin
    count := 0;
    released := false;
    select * into v_row from queen.log_consumers c
    where c.partition_id = p_partition_id and c.consumer_group = p_group
    order by c.generation desc limit 1 for update;
    if p_lease = '' or not (queen.lease_is_held_v1(v_row, p_lease, clock_timestamp())
                            or exists (select from queen.job_named_v1(p_partition_id, p_group) as j
                                       where v_offset is not null and queen.job_is_held_v1(j, p_lease, clock_timestamp()))) then
        error := c_gone;
        return;
    end if;
    if queen.lease_is_retry_v1(v_row) then
        v_offset := queen.job_retry_acked_v1(v_row, p_lease, '{}');
    end if;
    if v_offset is not null then
        if p_ok and not p_release and p_count = 0 then
            return;
        end if;
        select a.outcome in ('completed', 'postponed') into released
        from queen.job_ack_v1(queen.job_partition_v1(p_partition_id), p_group, p_lease, array[v_offset], '{null}',
                              array[case when p_ok then 'completed' else 'retry' end], null, null) as a;
        count := (p_ok and released)::int;
        error := case when not released then c_gone end;
        return;
    end if;
    if v_row.batch_end is null then
        error := 'no leased batch';
        return;
    end if;
    if v_row.total_consumed = 0 and v_row.batch_end = v_row.committed then -- a claim, not a pop
        perform queen.queue_size_forget_absent_v1(p_partition_id, p_group);
    end if;

    if p_ok and not p_release then
        select * into v_to
        from queen.streams_frames_upto_v1(p_partition_id, v_row.committed, v_row.batch_end,
                                          coalesce(p_count, 2147483647));
        if v_row.lease_conflated and v_to.frames > 0 then
            v_to.upto := v_row.batch_end;    -- its one message stands for the batch
            v_to.frames := 1;
        end if;
        count := v_to.frames;
        update queen.log_consumers c
        set committed = v_to.upto, total_consumed = c.total_consumed + v_to.upto - c.committed,
            completed = c.completed + queen.cursor_completes_v1(v_row, v_to.upto),
            released_at = clock_timestamp(), -- as in cursor_acked_v1
            shelved = queen.log_unshelve_v1(row(c.*))
        where c.partition_id = p_partition_id and c.consumer_group = p_group and c.generation = v_row.generation
          and v_to.upto > c.committed;
        return;
    end if;

    if p_ok then
        count := coalesce(p_count, least(v_row.batch_end - v_row.committed, 2147483647)::int);
        if count = 0 then -- the end of a lease without messages is no ack
            update queen.log_consumers consumer
            set consumption = queen.cursor_consumption_v1(v_row, clock_timestamp())
            where consumer.partition_id = p_partition_id
              and consumer.consumer_group = p_group
              and consumer.generation = v_row.generation;
        end if;
        select m.error into error
        from queen.log_ack_multi_v1(array[p_partition_id], array[p_group], array[v_row.batch_end], array[p_lease], array[count]) as m
        where not m.ok;
    else
        update queen.log_consumers c
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at)
            = (select * from queen.cursor_unleased_v1(clock_timestamp())),
            consumption = queen.cursor_consumption_v1(row(c.*), clock_timestamp()),
            last_change = nextval('queen.log_cursor_changes'),
            shelved = queen.log_unshelve_v1(row(c.*))
        where c.partition_id = p_partition_id and c.consumer_group = p_group and c.generation = v_row.generation;
    end if;
    released := error is null;
end
$$;
