-- queue_change_loss_v1: the unread messages that a change of a queue's options would delete at once
-- (README.md).
--
-- Parameters: p_old, p_new  the queue before and after the change
-- Returns:    messages  in each partition, those that its slowest group has not finished
--             is_exact  false if the queue is too large to tell, so the loss may be any number
-- Algorithm:  it reads up to c_most_partitions partitions. Unless a resting one has a backlog, it
--             reads only the active ones.
-- Tables:     log_partitions, log_segments, log_groups, log_jobs, those of queue_change_cutoff_v1,
--             queue_rest_v1, log_active_v1, log_filled_v1 and partition_unfinished_v1 (read)
-- Locks:      none
create or replace function queen.queue_change_loss_v1(
    p_old queen.queues, p_new queen.queues, out messages bigint, out is_exact boolean
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    c_most_partitions constant int := 2000;
    c_most_copies constant int := 10000;
    c_keep_last constant int := coalesce(p_new.retention_keep_last, 0);
    v_aged timestamptz;
    v_cutoff timestamptz;
    v_size_is_exact boolean;
    v_ids uuid[];
    v_copies bigint;
begin
    messages := 0;
    is_exact := true;

    -- 1. Find the time before which messages go.
    select limits.cutoff, limits.aged, limits.is_exact
    into v_cutoff, v_aged, v_size_is_exact
    from queen.queue_change_cutoff_v1(p_old, p_new) as limits;
    if v_cutoff is null then
        return;
    end if;

    -- 2. Choose the partitions that have such messages, and may have a backlog.
    if (select idle.pending > 0 from queen.queue_idle_v1(p_new.id) as idle)
        or exists (select from queen.groups_idle_v1(p_new.id) as idle where idle.pending > 0)
    then
        v_ids := array(
            select filled.id
            from queen.log_filled_v1() as filled
            where filled.queue_id = p_new.id and filled.oldest_live_at < v_cutoff
            limit c_most_partitions + 1
        );
    else
        v_ids := array(
            select part.id
            from (
                select id from queen.log_active_v1(p_new.id)
                union
                select id from queen.filter_active_v1(p_new.id)
            ) as active
            cross join lateral queen.log_partition_v1(active.id) as part
            where part.oldest_live_at < v_cutoff
            limit c_most_partitions + 1
        );
    end if;

    -- 3. Count what their groups have not finished.
    select coalesce(sum(unfinished.messages), 0)
    into messages
    from unnest(v_ids) as chosen (id)
    cross join lateral queen.log_partition_v1(chosen.id) as part
    cross join lateral (select part.last_offset + 1 - c_keep_last) as kept (first)
    cross join lateral (
        select max(lacking.messages) as messages
        from queen.partition_unfinished_v1(
            row(part.*),
            least(queen.log_offset_at_v1(part.id, v_cutoff), kept.first - 1)) as lacking
    ) as unfinished;

    -- 4. Add the open copies, which only an age limit deletes, and which nothing spares.
    select count(*)
    into v_copies
    from (
        select
        from queen.log_groups reader
        join queen.log_jobs job on job.group_id = reader.id
        where v_aged is not null
          and reader.queue_id = p_new.id
          and job.copied_at < v_aged
          and job.due_at < 'infinity'
        limit c_most_copies + 1
    ) as copies;
    messages := messages + v_copies;
    is_exact := cardinality(v_ids) <= c_most_partitions
        and v_copies <= c_most_copies
        and (v_size_is_exact or messages = 0);
end
$$;
