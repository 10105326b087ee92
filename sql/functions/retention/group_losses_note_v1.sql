-- group_losses_note_v1: counts what each group has not finished among the messages of a partition
-- that an age limit is about to delete.
--
-- Parameters: p_end  the last offset to be deleted. The segments must still exist, because they
--                 place the cursors that are not made yet.
-- Algorithm:  a group loses what leaves its pending messages, leased ones included. Their ack may
--             still come, but counting at that point would cost every ack and claim.
--             Group 0 stands in if no group is present in the partition.
-- Tables:     queues, log_partitions, log_segments, log_jobs, consumer_groups_metadata, those of
--             log_cursors_v1 and group_room_v1 (read), those of group_loss_add_v1
-- Locks:      those of group_loss_add_v1; the caller holds the cursors that are behind p_end
create or replace function queen.group_losses_note_v1(p_partition_id uuid, p_end bigint)
returns void
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_partition constant queen.log_partitions := (
        select part from queen.log_partition_v1(p_partition_id) as part
    );
    c_queue constant queen.queues := (
        select queue from queen.queues queue where queue.id = c_partition.queue_id
    );
    c_ready_for constant interval :=
        queen.job_age_limit_v1(c_queue)
            - make_interval(secs => greatest(c_queue.delayed_processing, c_queue.window_buffer));
    c_is_short constant boolean :=
        queen.queue_has_jobs_v1(c_queue)
        and c_ready_for between interval '1 s' and queen.missed_jobs_window_v1();
    v_group record;
    v_lost bigint;
    v_missed_since timestamptz;
begin
    for v_group in
        select coalesce(reader.group_id, 0) as id,
               reader.consumer_group as name,
               greatest(reader.committed, cleared.upto, c_partition.log_start - 1) as committed,
               (reader.cursor).batch_end,
               -- A cursor that is not made yet will inherit the cancelled jobs of group 0.
               case
                   when (reader.cursor).committed is null then 0
                   else reader.group_id
               end as rows_id
        from queen.log_cleared_v1(c_queue.id, p_partition_id) as cleared
        cross join (
            select * from queen.log_cursors_v1(c_partition)
            union all
            select null, null, null, null
            where not exists (select from queen.present_cursors_v1(c_partition))
        ) as reader
    loop
        -- A message with a row counts by that row, unless it has ended or is a copy, which stays.
        select greatest(p_end - v_group.committed, 0)
            - count(*) filter (where job."offset" > v_group.committed)
            + count(*) filter (where job.due_at < 'infinity' and job.blob is null)
        into v_lost
        from queen.log_jobs job
        where job.group_id = v_group.rows_id
          and job.partition_id = p_partition_id
          and job."offset" between c_partition.log_start and p_end;

        -- A conflating group wants only the partition's newest message.
        if (
            select subscription.conflation
            from queen.group_metadata_v1(c_queue.id, v_group.name) as subscription
        )
        then
            v_lost := least(v_lost, (p_end = c_partition.last_offset)::int);
        end if;
        continue when v_lost = 0;

        -- A short limit deletes jobs before why_no_worker_v1 can see that nobody polls for them.
        v_missed_since := null;
        if c_is_short
            and greatest(v_group.committed, v_group.batch_end) < p_end
            and (queen.group_room_v1(c_queue, v_group.name, c_now)).limited_until is null
        then
            v_missed_since := c_now - c_ready_for;
        end if;
        perform queen.group_loss_add_v1(
            c_queue.id, v_group.id, v_lost,
            (
                select head.created_at
                from queen.log_head_v1(p_partition_id, least(v_group.committed + 1, p_end)) as head
            ),
            v_missed_since);
    end loop;
end
$$;
