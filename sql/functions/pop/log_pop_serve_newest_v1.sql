-- log_pop_serve_newest_v1: serves locked cursor rows to conflating claims: the newest message of each.
--
-- Parameters: as log_pop_serve_v1; a claim has no budget here, its partitions were counted out
-- Returns:    per partition one row, as log_pop_serve_v1; conflated: the pending messages that the one
--             stands for
-- Algorithm:  the last message of the newest segment that delayedProcessing lets through, of as many
--             partitions as an answer has room for. The lease (or,
--             with autoAck, the commit) spans everything from committed + 1 up to it; a delivery from the
--             same start is the next attempt, also when a newer message has come. A due replay goes first (job_retries_serve_v2).
-- Raises:     QE001, see log_auto_ack_check_v1
-- Tables:     queues, log_partitions, log_segments (read), log_consumers (update), log_conflations (insert)
-- Locks:      the caller holds the log_consumers rows.
create or replace function queen.log_pop_serve_newest_v1(p_claims int[], p_partition_ids uuid[],
                                                         p_groups text[], p_lease_seconds int[],
                                                         p_workers text[], p_auto_ack boolean[],
                                                         p_most_bytes int, p_cut_bytes int)
returns table (claim int, rank bigint, queue text, partition_id uuid, partition text, batch_end bigint,
               lease_seconds int, attempt int, base_offset bigint, start_idx int, take int,
               created_at timestamptz, blob bytea, conflated int, last_error text)
language plpgsql
as $$
#variable_conflict use_column
declare
    v_now constant timestamptz := clock_timestamp();
    c_bytes constant bigint := least(p_cut_bytes, (256 << 20) / greatest(cardinality(p_workers), 4)); -- as log_pop_serve_v1
    c_most constant int := coalesce(p_most_bytes, 2147483647);
    v_retried int[] := '{}';    -- claims
    v_more boolean;
begin
    if (select true from unnest(p_partition_ids, p_groups) as u (id, name), queen.log_cursor_v1(u.id, u.name) as c
        where c.jobs_floor < v_now limit 1) then
        conflated := 0;
        for claim, rank, queue, partition_id, partition, batch_end, lease_seconds, attempt, base_offset, start_idx, take, created_at,
            blob, v_more, last_error in
            select * from queen.job_retries_serve_v2(p_claims, p_partition_ids, p_groups, null,
                                                     (null, null, p_lease_seconds, p_workers, p_auto_ack, null, p_most_bytes, null, null, null))
        loop
            return next;
            v_retried := v_retried || claim;
        end loop;
    end if;
    return query
    with newest as (
        select u.claim, u.rank, q.name as queue, p.queue_id, p.id, p.name, c.consumer_group, c.committed,
               p_workers[u.claim] as worker, p_auto_ack[u.claim] as auto_ack,
               queen.lease_seconds_v1(row(q.*), u.consumer_group, p_lease_seconds[u.claim]) as lease_seconds,
               greatest(c.committed + 1, h.base_offset) as wanted,
               queen.cursor_attempt_v1(row(c.*), greatest(c.committed + 1, h.base_offset)) as attempt,
               s.base_offset, s.end_offset, s.created_at, s.blob, s.size,
               coalesce(sum(s.size) over (partition by u.claim order by u.rank rows between unbounded preceding and 1 preceding),
                        0) as bytes
        from unnest(p_claims, p_partition_ids, p_groups) with ordinality
             as u (claim, partition_id, consumer_group, rank)
        cross join lateral queen.log_cursor_v1(u.partition_id, u.consumer_group) as c
        cross join lateral queen.log_partition_v1(u.partition_id) as p
        join queen.queues q on q.id = p.queue_id
        cross join lateral queen.log_head_v1(p.id, greatest(c.committed + 1, p.log_start)) as h
        cross join lateral queen.claim_hold_v1(row(c.*), v_now, q, p.last_offset - greatest(c.committed, p.log_start - 1),
                                               h.created_at) as hold
        cross join lateral (
            select x.base_offset, x.end_offset, x.created_at, x.blob, queen.log_segment_size_v1(x.blob) as size
            from queen.log_segments x
            where x.partition_id = p.id and x.base_offset >= h.base_offset and x.created_at <= hold.due_upto
            order by x.base_offset desc
            limit 1) as s
        where hold.reason is null and u.claim <> all (v_retried)
    ), served as materialized (
        select n.*, sum(queen.log_answer_size_v1(n.size, 1)) over (partition by n.claim) as answer,
               n.rank = min(n.rank) over (partition by n.claim) as first
        from newest n
        where n.bytes < c_bytes
    ), claimed as (
        update queen.log_consumers c
        set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from, released_at, committed,
             batch_retry_count, attempt_offset, attempt_count, total_consumed, lease_conflated, sizing, expiries_since_late_ack)
            = (select * from queen.cursor_leased_v1(c, v_now, s.worker, s.lease_seconds, s.wanted, s.end_offset, true,
                                                    case when s.auto_ack then s.end_offset - c.committed end)),
            last_change = nextval('queen.log_cursor_changes'),
            completed = c.completed + case when s.auto_ack then s.end_offset - s.wanted + 1 else 0 end,
            generation = queen.generation_after_v1(c.generation, c.total_consumed)
        from served s, queen.log_cursor_row_v1(s.id, s.consumer_group) as r
        where c.ctid = r.place and s.answer <= c_most
    ), counted as (
        insert into queen.log_conflations
        select s.queue_id, sum(s.end_offset - s.wanted)
        from served s
        where s.answer <= c_most and s.attempt = 1 and s.end_offset > s.wanted
        group by s.queue_id
    )
    select s.claim, s.rank, s.queue, s.id, s.name, s.end_offset, s.lease_seconds,
           case when s.auto_ack then 1 else s.attempt end,
           s.base_offset, (s.end_offset - s.base_offset)::int, case when s.answer > c_most then -s.answer else 1 end::int,
           s.created_at, case when s.answer <= c_most then s.blob end,
           least(s.end_offset - s.committed - 1, 2147483647)::int, null::text
    from served s
    where case when s.answer > c_most then s.first
               when s.auto_ack then queen.log_auto_ack_check_v1(s.blob) else true end;
end
$$;
