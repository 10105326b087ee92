-- job_find_v1: the place of the job that a transaction id means.
--
-- Parameters: p_group  of job_group_v1
--             p_txn, p_hash  the id and its hash; p_key  the id as text, or '' if no timer can have
--                 it as its key
--             p_partition  '' = any; p_offset  NULL = any. An offset without a partition is one of
--                 the job partition.
-- Returns:    the place (README.md); source is NULL if there is none. With source 'unhashed', the
--             worker must search the segments of the partition `id` below the offset `number`,
--             whose hashes are purged.
-- Algorithm:  a waiting timer comes first, then an open row, then the newest message. The search
--             goes back in rounds of growing age, so that a recent job in one partition does not
--             cost the history of another.
-- Tables:     log_timers, cancelled_timers, log_jobs, log_partitions, log_catalog, log_dlq,
--             job_attempts, those of log_listed_v1, job_position_v1, job_latest_v1, job_search_v1
--             and job_status_v1 (read)
-- Locks:      none
create or replace function queen.job_find_v1(
    p_group queen.log_groups,
    p_txn bytea,
    p_key text,
    p_hash bytea,
    p_partition text,
    p_offset bigint,
    out source text,
    out id uuid,
    out number bigint
)
language plpgsql stable
set enable_sort = off
as $$
#variable_conflict use_column
declare
    c_now constant timestamptz := clock_timestamp();
    c_queue constant text := (
        select queue.name
        from queen.queues queue
        where queue.id = p_group.queue_id
    );
    c_jobs constant uuid := coalesce(
        queen.job_partition_of_v1(p_group.queue_id), '00000000-0000-0000-0000-000000000000');
    c_only constant uuid[] := case
        when p_partition <> ''
            then array(select queen.partitions_named_v1(p_group.queue_id, p_partition))
        when p_offset is not null then array[c_jobs]
    end;
    c_rounds constant timestamptz[] := case
        when p_offset is null
            then array[
                c_now - interval '1 minute', c_now - interval '1 hour', c_now - interval '1 day']
    end;
    v_cancelled record;
    v_row record;
    v_letter record;
    v_since timestamptz;
    v_until timestamptz := 'infinity';
begin
    -- 1. Look for a timer whose key is the id.
    select 'timer', timer.message_id, queen.job_number_v1(timer.deliver_at)
    into source, id, number
    from queen.log_timers timer
    where p_offset is null
      and timer.queue = c_queue collate "C"
      and timer.timer_key = p_key collate "C"
      and timer.txn = p_txn
      and p_partition in ('', timer.partition);
    if found then
        return;
    end if;

    -- 2. Look for a timer of a flow by its hash. A held replay has another key, and so has a job of
    -- a flow whose id was taken.
    select 'timer', timer.message_id, queen.job_number_v1(timer.deliver_at)
    into source, id, number
    from (
        select same_hash.*
        from queen.log_timers same_hash
        where same_hash.queue = c_queue collate "C"
          and same_hash.hash between p_hash and p_hash
          and same_hash.push_digest is not null
        order by same_hash.hash
        offset 0
    ) as timer
    where p_offset is null
      and timer.in_flow
      and p_partition in ('', timer.partition)
      and (
          select coalesce(flow_job.replayed_for, p_group.id)
          from queen.flow_jobs flow_job
          where flow_job.message_id = timer.message_id
      ) = p_group.id
    limit 1;
    if found then
        return;
    end if;

    -- 3. Look for an open row. With an offset, a row that has ended counts too.
    select 'log', job.partition_id, job."offset"
    into source, id, number
    from (
        select job_row.*
        from unnest(c_only) as named (id),
             queen.job_row_v1(p_group.id, named.id, p_offset) as job_row
        union all
        select job_row.*
        from queen.jobs_returned_v1(p_group.id, p_hash) as job_row
        where p_offset is null
        union all -- first deliveries
        select job_row.*
        from queen.log_cursor_v1(c_jobs, p_group.consumer_group) as consumer,
             queen.jobs_with_lease_v1(p_group.id, c_jobs, consumer.jobs_floor) as job_row
        where p_offset is null
    ) as job
    where job.hash = p_hash
      and (job.due_at < 'infinity' or p_offset is not null) is true
      and (c_only is null or array[job.partition_id] <@ c_only)
    order by job."offset" + 0 desc
    limit 1;
    if found then
        return;
    end if;

    -- 4. Note the latest cancelled timer. If there is none, try the shortcut through the history.
    select cancelled.message_id, cancelled.cancelled_at
    into v_cancelled
    from queen.cancelled_timers cancelled
    where p_offset is null
      and cancelled.hash = p_hash
      and (cancelled.queue_id = p_group.queue_id
           and p_partition in ('', cancelled.partition)) is true
    order by cancelled.cancelled_at desc
    limit 1;
    if p_offset is null and p_partition in ('', 'Default') and v_cancelled.cancelled_at is null then
        select 'log', c_jobs, queen.job_latest_v1(p_group, c_jobs, p_txn, p_hash)
        into source, id, number;
        if number is not null then
            return;
        end if;
    end if;

    -- 5. Search the hashes in rounds of growing age. The cancelled timer wins over older messages.
    foreach v_since in array c_rounds || '-infinity'::timestamptz loop
        v_since := greatest(v_since, v_cancelled.cancelled_at);
        select 'log', candidate.id, hit.off
        into source, id, number
        from (
            select named.id
            from unnest(c_only) as named (id)
            union all
            (
                select log_partition.id
                from queen.log_partitions log_partition
                where c_only is null
                  and log_partition.queue_id = p_group.queue_id
                  and log_partition.last_write_at >= v_since - interval '2 seconds'
                order by log_partition.last_write_at desc
            )
        ) as candidate
        cross join lateral (
            select queen.job_search_v1(
                candidate.id, p_hash,
                greatest(
                    p_offset,
                    queen.log_offset_at_v1(candidate.id, v_since) + 1,
                    queen.log_cleared_upto_v1(candidate.id) + 1),
                least(p_offset, queen.log_offset_at_v1(candidate.id, v_until))) as off
            offset 0
        ) as hit
        where hit.off is not null
        limit 1;
        if found then
            return;
        elsif v_since = v_cancelled.cancelled_at then
            select 'cancelled', v_cancelled.message_id, 0 into source, id, number;
            return;
        end if;
        v_until := v_since;
    end loop;

    -- 6. Look in the ordered partitions for a retry without a row, and then for a first delivery
    -- from a row. Step 3 leaves these out, because they take a look at every cursor that has work.
    select 'log', consumer.partition_id, consumer.retry_offset
    into source, id, number
    from queen.log_listed_v1(p_group.queue_id, p_group.id) as listed,
         queen.log_cursor_v1(listed.partition_id, p_group.consumer_group) as consumer
    where p_offset is null
      and p_partition = ''
      and consumer.retry_hash = p_hash
      and consumer.retry_offset > consumer.committed
    limit 1;
    if found then
        return;
    end if;
    select 'log', job.partition_id, job."offset"
    into source, id, number
    from queen.log_listed_v1(p_group.queue_id, p_group.id) as listed,
         queen.log_cursor_v1(listed.partition_id, p_group.consumer_group) as consumer,
         queen.jobs_with_lease_v1(p_group.id, listed.partition_id, consumer.jobs_floor) as job
    where p_offset is null
      and p_partition = ''
      and consumer.jobs_floor < 'infinity'
      and job.hash = p_hash
      and job.due_at < 'infinity'
    limit 1;
    if found then
        return;
    end if;

    -- 7. Look in the history. A dead letter or a row outlasts the hashes, and must not hide a later
    -- job.
    if p_offset is null and p_partition in ('', 'Default') then
        select 'log', c_jobs, max(attempt."offset" + 0)
        into source, id, number
        from queen.job_attempts attempt
        where attempt.hash = queen.job_attempt_hash_v1(p_hash)
          and (attempt.group_id = p_group.id) is true;
        if number >= (queen.job_position_v1(p_group, c_jobs, c_now)).first
            and number > greatest(
                (
                    select max(job."offset" + 0)
                    from queen.jobs_returned_v1(p_group.id, p_hash) as job
                    where (job.partition_id = c_jobs) is true
                ),
                (
                    select max(letter."offset")
                    from queen.dlq_of_address_v1(c_jobs, p_txn) as address,
                         lateral (
                             select * from queen.log_dlq stored where stored.id = address.id limit 1
                         ) as letter
                    where letter.consumer_group = p_group.consumer_group
                ))
        then
            return;
        end if;
    end if;

    -- 8. Look for a cancelled row, which may outlast its message or that one's hash. One that was
    -- never delivered leaves the search to the worker.
    select newest.partition_id, newest."offset"
    into v_row
    from (
        select distinct on (job.partition_id) job.partition_id, job."offset", job.ended_at
        from queen.jobs_returned_v1(p_group.id, p_hash) as job
        where p_offset is null
          and (c_only is null or array[job.partition_id] <@ c_only)
          and (job.attempts > 0 or job.blob is not null)
        order by job.partition_id, job."offset" desc
    ) as newest
    order by newest.ended_at desc
    limit 1;

    -- 9. Look for a dead letter, unless that row is of a later job. Offsets tell the newest job of
    -- a partition. Among partitions, the last job to die wins.
    select letter.id, letter.failed_at, letter.partition_id, letter."offset"
    into v_letter
    from unnest(
        coalesce(
            c_only,
            array(
                select catalog.id
                from queen.log_catalog catalog
                where catalog.queue_id = p_group.queue_id and catalog.dead > 0
                union
                select listed.partition_id
                from queen.log_listed_v1(p_group.queue_id, p_group_id => 0) as listed
                where listed.dead <> 0
            ))) as candidate (id)
    cross join lateral (
        select stored.id, stored.failed_at, stored.partition_id, stored."offset"
        from queen.dlq_of_address_v1(candidate.id, p_txn) as address,
             lateral (select * from queen.log_dlq dlq where dlq.id = address.id limit 1) as stored
        where stored.consumer_group = p_group.consumer_group
          and (stored."offset" = p_offset) is not false
        order by stored."offset" desc, stored.failed_at desc
        limit 1
    ) as letter
    where (letter.partition_id = v_row.partition_id and letter."offset" < v_row."offset")
          is not true
    order by letter.failed_at desc
    limit 1;
    if found then
        -- The letter tells the offset of a message whose hash is purged. The group may have come to
        -- that message again.
        select 'log', log_partition.id, v_letter."offset"
        into source, id, number
        from queen.log_partition_v1(v_letter.partition_id) as log_partition
        where v_letter."offset" < log_partition.txns_start
          and (queen.job_status_v1(
                   p_group, 'log', log_partition.id, v_letter."offset", c_now)).state <> 'dead';
        if not found then
            select 'letter', v_letter.id, queen.job_number_v1(v_letter.failed_at)
            into source, id, number;
        end if;
        return;
    elsif v_row."offset" is not null then
        select 'log', v_row.partition_id, v_row."offset" into source, id, number;
        return;
    end if;

    -- 10. Look for a timer that no push has set. It may have any key.
    select 'timer', timer.message_id, queen.job_number_v1(timer.deliver_at)
    into source, id, number
    from queen.log_timers timer
    where p_offset is null
      and timer.queue = c_queue collate "C"
      and timer.txn = p_txn
      and timer.reopens is not true
      and p_partition in ('', timer.partition)
    limit 1;
    if found then
        return;
    end if;

    -- 11. Leave the search to the worker, if a partition has messages whose hashes are purged.
    select 'unhashed', log_partition.id, least(log_partition.txns_start, p_offset + 1)
    into source, id, number
    from unnest(coalesce(c_only, array[c_jobs])) as candidate (id),
         queen.log_partition_v1(candidate.id) as log_partition
    where log_partition.txns_start > greatest(log_partition.log_start, p_offset)
    order by log_partition.id = c_jobs desc
    limit 1;
end
$$;
