-- log_retention_cursors_v1: prepares the groups that still need the segments that retention is
-- about to delete.
--
-- Parameters: p_end  the last offset to be deleted
--             p_aged  an age or size limit deletes them, so each group's loss is counted
-- Algorithm:  a failed message takes its retry count and pause with it. Leased segments are copied
--             to log_old_txns, so that their messages can still be acked. The cursors are updated
--             even if no value changes:
--             a claim that began earlier then skips them, and does not lease what is deleted.
--             In a FIFO queue, a lease ends with its messages, because a visibility timeout can
--             last for hours.
-- Tables:     log_consumers (update), queues, log_segments (read), log_old_txns (insert, update),
--             those of group_losses_note_v1, filter_copies_cut_v1 and filter_origins_keep_v1
-- Locks, in order: log_consumers FOR UPDATE ascending by group, group_losses, log_old_txns
--             ascending; the caller holds the partition
create or replace function queen.log_retention_cursors_v1(
    p_partition_id uuid, p_end bigint, p_aged boolean default false
)
returns void
language plpgsql
as $$
declare
    c_queue constant queen.queues := (select q from queen.log_queue_of_v1(p_partition_id) as q);
    v_ids uuid[];
    v_groups text[];
    v_cursors queen.log_consumers[];
begin
    select array_agg(p.id), array_agg(c.consumer_group)
    into v_ids, v_groups
    from queen.log_partition_v1(p_partition_id) as p, queen.log_cursors_v1(row(p.*)) as c
    where c.committed < p_end
      or ((c.cursor).batch_end is not null and (c.cursor).attempt_offset <= p_end);
    if v_ids is not null then
        v_cursors := array(select c from queen.log_cursors_lock_v1(v_ids, v_groups) as c);
    end if;
    if p_aged
    then -- also without such a cursor, because open rows lie behind theirs
        perform queen.group_losses_note_v1(p_partition_id, p_end);
    end if;
    if c_queue.filtered_groups is not null then
        perform queen.filter_copies_cut_v1(p_partition_id, p_end, p_aged);
    elsif c_queue.filter_of is not null then
        perform queen.filter_origins_keep_v1(p_partition_id, p_end);
    end if;
    if v_ids is null then
        return;
    end if;
    update queen.log_consumers c
    set batch_retry_count = case when c.failed_offset > p_end then c.batch_retry_count else 0 end,
        released_at = case
            when queen.cursor_paused_for_v1(c) <= p_end and c.released_at > now() then now()
            else c.released_at
        end,
        last_change = case
            when queen.cursor_paused_for_v1(c) <= p_end
                and c.released_at > now()
                and c.released_pauses
                and c.released_signal in ('failed', 'retry')
                and c.worker_id is null
                then nextval('queen.log_cursor_changes')
            else c.last_change
        end,
        shelved = queen.log_unshelve_v1(row(c.*))
    from unnest(v_cursors) as l, queen.log_cursor_row_v1(p_partition_id, l.consumer_group) as r
    where c.ctid = r.place and c.committed < p_end;

    update queen.log_consumers c
    set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at,
         committed, batch_retry_count, attempt_offset, attempt_count, expiries)
            = (select * from queen.cursor_reset_v1(now(), c.batch_end)),
        consumption = queen.cursor_consumption_v1(row(c.*), now()),
        last_change = nextval('queen.log_cursor_changes'),
        shelved = queen.log_unshelve_v1(row(c.*))
    from queen.log_cursor_row_v1(p_partition_id, '__QUEUE_MODE__') as r
    where c.ctid = r.place
      and c.batch_end between c.committed + 1 and p_end
      and c.handoff_from is null
      and queen.sqs_is_fifo_v1(c_queue);

    insert into queen.log_old_txns (partition_id, base_offset, end_offset, blob)
    select s.partition_id, s.base_offset, s.end_offset, s.blob
    from queen.log_segments s
    where s.partition_id = p_partition_id
      and s.base_offset <= p_end
      and exists (
          select
          from unnest(v_cursors) as c
          where c.committed < c.batch_end
            and c.batch_end >= s.base_offset
            and s.end_offset >= case
                when c.lease_conflated then c.batch_end
                else c.attempt_offset
            end
      )
    order by s.base_offset
    on conflict (partition_id, base_offset)
    do update
    set kept_at = now();
end
$$;
