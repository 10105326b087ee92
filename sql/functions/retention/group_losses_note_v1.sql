-- group_losses_note_v1: counts what each group has not finished among the messages of a partition
-- that an age limit is about to delete.
--
-- Parameters: p_end  the last offset to be deleted. The segments must still exist.
-- Algorithm:  a group loses what leaves its pending messages, leased ones included. Their ack may
--             still come, but counting at that point would cost every ack and claim.
-- Tables:     queues, log_partitions, log_segments, those of groups_unfinished_v1 and
--             group_room_v1 (read), those of group_loss_add_v1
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
    v_missed_since timestamptz;
begin
    for v_group in select * from queen.groups_unfinished_v1(c_partition, p_end) loop
        -- A short limit deletes jobs before why_no_worker_v1 can see that nobody polls for them.
        v_missed_since := null;
        if c_is_short
            and greatest(v_group.committed, v_group.batch_end) < p_end
            and (queen.group_room_v1(c_queue, v_group.name, c_now)).limited_until is null
        then
            v_missed_since := c_now - c_ready_for;
        end if;
        perform queen.group_loss_add_v1(
            c_queue.id, v_group.id, v_group.messages,
            (
                select head.created_at
                from queen.log_head_v1(p_partition_id, least(v_group.committed + 1, p_end)) as head
            ),
            v_missed_since);
    end loop;
end
$$;
