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
--             job_attempts, those of job_position_v1, job_latest_v1, job_search_v1 and
--             job_status_v1 (read)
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
    c_queue constant text := (select q.name from queen.queues q where q.id = p_group.queue_id);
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
    v_letter record;
    v_since timestamptz;
    v_until timestamptz := 'infinity';
begin
    select 'timer', t.message_id, queen.job_number_v1(t.deliver_at)
    into source, id, number
    from queen.log_timers t
    where p_offset is null
      and t.queue = c_queue collate "C"
      and t.timer_key = p_key collate "C"
      and t.txn = p_txn
      and p_partition in ('', t.partition);
    if found then
        return;
    end if;

    -- A held replay has another key, and so has a job of a flow whose id was taken.
    select 'timer', t.message_id, queen.job_number_v1(t.deliver_at)
    into source, id, number
    from (
        select x.*
        from queen.log_timers x
        where x.queue = c_queue collate "C"
          and x.hash between p_hash and p_hash
          and x.push_digest is not null
        order by x.hash
        offset 0
    ) as t
    where p_offset is null
      and t.in_flow
      and p_partition in ('', t.partition)
      and (
          select coalesce(f.replayed_for, p_group.id)
          from queen.flow_jobs f
          where f.message_id = t.message_id
      ) = p_group.id
    limit 1;
    if found then
        return;
    end if;

    select 'log', j.partition_id, j."offset"
    into source, id, number
    from (
        select x.*
        from unnest(c_only) as u (id), queen.job_row_v1(p_group.id, u.id, p_offset) as x
        union all
        select x.*
        from queen.jobs_returned_v1(p_group.id, p_hash) as x
        where p_offset is null
        union all -- first deliveries
        select x.*
        from queen.log_cursor_v1(c_jobs, p_group.consumer_group) as c,
             queen.jobs_with_lease_v1(p_group.id, c_jobs, c.jobs_floor) as x
        where p_offset is null
    ) as j
    where j.hash = p_hash
      and (j.due_at < 'infinity' or p_offset is not null) is true
      and (c_only is null or array[j.partition_id] <@ c_only)
    order by j."offset" + 0 desc
    limit 1;
    if found then
        return;
    end if;

    select t.message_id, t.cancelled_at
    into v_cancelled
    from queen.cancelled_timers t
    where p_offset is null
      and t.hash = p_hash
      and (t.queue_id = p_group.queue_id and p_partition in ('', t.partition)) is true
    order by t.cancelled_at desc
    limit 1;
    if p_offset is null and p_partition in ('', 'Default') and v_cancelled.cancelled_at is null then
        select 'log', c_jobs, queen.job_latest_v1(p_group, c_jobs, p_txn, p_hash)
        into source, id, number;
        if number is not null then
            return;
        end if;
    end if;

    foreach v_since in array c_rounds || '-infinity'::timestamptz loop
        v_since := greatest(v_since, v_cancelled.cancelled_at);
        select 'log', w.id, s.off
        into source, id, number
        from (
            select u.id
            from unnest(c_only) as u (id)
            union all
            (
                select p.id
                from queen.log_partitions p
                where c_only is null
                  and p.queue_id = p_group.queue_id
                  and p.last_write_at >= v_since - interval '2 seconds'
                order by p.last_write_at desc
            )
        ) as w
        cross join lateral (
            select queen.job_search_v1(
                w.id, p_hash,
                greatest(
                    p_offset,
                    queen.log_offset_at_v1(w.id, v_since) + 1,
                    queen.log_cleared_upto_v1(w.id) + 1),
                least(p_offset, queen.log_offset_at_v1(w.id, v_until))) as off
            offset 0
        ) as s
        where s.off is not null
        limit 1;
        if found then
            return;
        elsif v_since = v_cancelled.cancelled_at then
            select 'cancelled', v_cancelled.message_id, 0 into source, id, number;
            return;
        end if;
        v_until := v_since;
    end loop;

    -- A dead letter or a row outlasts the hashes. It must not hide a later job, of which the
    -- history tells.
    if p_offset is null and p_partition in ('', 'Default') then
        select 'log', c_jobs, max(a."offset" + 0)
        into source, id, number
        from queen.job_attempts a
        where a.hash = queen.job_attempt_hash_v1(p_hash) and (a.group_id = p_group.id) is true;
        if number >= (queen.job_position_v1(p_group, c_jobs, c_now)).first
            and number > greatest(
                (
                    select max(j."offset" + 0)
                    from queen.jobs_returned_v1(p_group.id, p_hash) as j
                    where (j.partition_id = c_jobs) is true
                ),
                (
                    select max(d."offset")
                    from queen.dlq_of_address_v1(c_jobs, p_txn) as l,
                         lateral (select * from queen.log_dlq x where x.id = l.id limit 1) as d
                    where d.consumer_group = p_group.consumer_group
                ))
        then
            return;
        end if;
    end if;

    select d.id, d.failed_at, d.partition_id, d."offset"
    into v_letter
    from unnest(
        coalesce(
            c_only,
            array(
                select k.id
                from queen.log_catalog k
                where k.queue_id = p_group.queue_id and k.dead > 0
                union
                select w.partition_id
                from queen.log_listed_v1(p_group.queue_id, 0) as w
                where w.dead <> 0
            ))) as u (id)
    cross join lateral queen.dlq_of_address_v1(u.id, p_txn) as l
    cross join lateral (select * from queen.log_dlq x where x.id = l.id limit 1) as d
    where d.consumer_group = p_group.consumer_group and (d."offset" = p_offset) is not false
    order by d.failed_at desc
    limit 1;
    if found then
        -- The letter tells the offset of a message whose hash is purged. The group may have come to
        -- that message again.
        select 'log', p.id, v_letter."offset"
        into source, id, number
        from queen.log_partition_v1(v_letter.partition_id) as p
        where v_letter."offset" < p.txns_start
          and (queen.job_status_v1(p_group, 'log', p.id, v_letter."offset", c_now)).state <> 'dead';
        if not found then
            select 'letter', v_letter.id, queen.job_number_v1(v_letter.failed_at)
            into source, id, number;
        end if;
        return;
    end if;

    -- A cancelled row may outlast its message or that one's hash. One that was never delivered
    -- leaves the search to the worker.
    select 'log', j.partition_id, j."offset"
    into source, id, number
    from queen.jobs_returned_v1(p_group.id, p_hash) as j
    where p_offset is null
      and (c_only is null or array[j.partition_id] <@ c_only)
      and (j.attempts > 0 or j.blob is not null)
    order by j.ended_at desc
    limit 1;
    if found then
        return;
    end if;

    -- A timer that no push has set may have any key.
    select 'timer', t.message_id, queen.job_number_v1(t.deliver_at)
    into source, id, number
    from queen.log_timers t
    where p_offset is null
      and t.queue = c_queue collate "C"
      and t.txn = p_txn
      and p_partition in ('', t.partition)
    limit 1;
    if found then
        return;
    end if;

    select 'unhashed', p.id, least(p.txns_start, p_offset + 1)
    into source, id, number
    from unnest(coalesce(c_only, array[c_jobs])) as u (id), queen.log_partition_v1(u.id) as p
    where p.txns_start > greatest(p.log_start, p_offset)
    order by p.id = c_jobs desc
    limit 1;
end
$$;
