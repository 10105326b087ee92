-- job_pop_v2: serves the claims of one group from a job partition, if it is that partition's turn.
--
-- Parameters: p_partition  the name that the claims ask for; NULL = any
--             p_has_turn   job_turn_v1 has chosen the partition already
--             p_claims     their numbers
--             p_named      the ready board has chosen it, and is told when it has jobs again even
--                 if it is not alone
-- Returns:    as log_pop_multi_v1. partition_id is the id of a run's first job. A claim without any
--             row is left to the search of ordered partitions, which also mends a missing cursor
--             and reports pauses and limits.
-- Algorithm:  it looks without a lock first, so that an empty claim writes nothing. One cursor
--             serves all consumers, so it waits for that. If the wait times out, the claims are
--             told to come again at once.
-- Tables:     queues, log_groups, log_work, log_partitions (read), those of job_claim_v2 and
--             job_turn_v1
-- Locks:      those of job_claim_v2, waiting at most 0.2 s. The caller may hold only job cursors
--             with lower keys.
create or replace function queen.job_pop_v2(
    p_partition_id uuid,
    p_partition text,
    p_group text,
    p_has_turn boolean,
    p_claims int[],
    p_pops queen.pop_requests,
    p_named boolean default false
)
returns setof queen.pop_result
language plpgsql
set lock_timeout = '200ms'
as $$
#variable_conflict use_column
declare
    c_soon constant int := 20; -- ms, as in log_pop_wait_v1
    v_now timestamptz := clock_timestamp();
    v_seen record;
    v_run record;
    v_out queen.pop_result;
    v_open int[] := p_claims; -- those without a row so far
    v_claimable_at timestamptz;
    v_again_ms int;
begin
    -- 1. Read the partition and the cursor without a lock. Stop if it is not this partition's turn.
    select queue,
           log_group.id as group_id,
           job_partition.last_offset,
           row(consumer.*)::queen.log_consumers as cursor,
           stored.start,
           case when hold.delayed_until is null then head.created_at end as oldest,
           hold.due_upto,
           queen.jobs_are_due_v1(
               log_group.id, job_partition.id, consumer.jobs_floor, v_now) is true as due,
           queen.claim_is_restricted_v1(row(queue.*), p_group) as restricted,
           p_has_turn
           or log_group.seeding
           or (
               select true
               from queen.log_listed_v1(queue.id, log_group.id) as listed
               where listed.partition_id <> job_partition.id
               limit 1
           ) is true as contested
    into v_seen
    from queen.log_partition_v1(p_partition_id) as job_partition
    join queen.queues queue on queue.id = job_partition.queue_id
    cross join lateral queen.log_group_v1(queue.id, p_group) as log_group
    join queen.log_cursor_v1(p_partition_id, p_group) as consumer
        on consumer.epoch >= log_group.id and log_group.keeps_state is null
    cross join lateral (
        select greatest(
            job_partition.log_start,
            case
                when queue.cleared_before is not null
                    then queen.log_cleared_upto_v1(job_partition.id) + 1
            end) as start
    ) as stored
    left join lateral (
        select segment.created_at
        from queen.log_segments segment
        where greatest(consumer.committed + 1, stored.start) <= job_partition.last_offset
          and segment.partition_id = job_partition.id
          and segment.base_offset <= greatest(consumer.committed + 1, stored.start)
        order by segment.base_offset desc
        limit 1
    ) as head on true
    cross join lateral queen.claim_hold_v1(
        row(consumer.*), v_now, row(queue.*),
        job_partition.last_offset - consumer.committed,
        head.created_at) as hold;
    if not found then
        return;
    elsif (v_seen.contested or v_seen.restricted) and not p_has_turn and not p_named then
        if queen.job_turn_v1(array[(v_seen.queue).id], p_partition, p_group) is null then
            return;
        end if;
    end if;
    v_out.queue := (v_seen.queue).name;
    v_out.partition := 'Default';
    v_out.conflation := false;
    v_out.held := false;
    v_out.blocked := false;

    -- 2. If a job is new or due, lock the cursor and serve the claims.
    if v_seen.oldest is not null or v_seen.due then
        begin
            for v_run in
                select *
                from queen.job_claim_v2(
                    v_seen.queue, v_seen.cursor, v_seen.group_id, v_seen.start, v_seen.last_offset,
                    v_seen.oldest, v_seen.due_upto, v_seen.due, p_claims, p_pops)
            loop
                v_out.claim := v_run.claim;
                v_out.held := v_run.hold_ms is not null;
                v_out.partition_id := case
                    when not v_out.held then queen.job_id_v1(p_partition_id, v_run."offset")
                end;
                v_out.take := case when not v_out.held then v_run.take end;
                v_out.batch_end := v_run."offset" + greatest(v_out.take, 1) - 1;
                v_out.retry_after_ms := coalesce(v_run.hold_ms, 0);
                -- With no new job left to hand out, say when the next one can be claimed.
                if v_out.take > 0
                    and (p_named or not v_seen.contested)
                    and (v_out.batch_end >= v_seen.last_offset or v_seen.oldest is null)
                then
                    v_now := clock_timestamp();
                    v_claimable_at := coalesce(
                        v_claimable_at, queen.job_claimable_at_v1(p_partition_id, p_group, v_now));
                    v_out.retry_after_ms := greatest(
                        ceil(1000 * extract(epoch from v_claimable_at - v_now)), 0);
                end if;
                v_out.lease_seconds := v_run.lease_seconds;
                v_out.attempt := v_run.attempt;
                v_out.base_offset := v_run.base_offset;
                v_out.start_idx := v_run."offset" - v_run.base_offset;
                v_out.created_at := v_run.created_at;
                v_out.blob := v_run.blob;
                v_out.last_error := v_run.last_error;
                v_out.auto_partitions := case
                    when p_pops.max_partitions[v_out.claim] = 0 then v_run.width
                end;
                v_out.auto_batch := case when p_pops.budgets[v_out.claim] = 0 then v_run.width end;
                return next v_out;
                v_open := array_remove(v_open, v_out.claim);
            end loop;
        exception when lock_not_available then
            v_again_ms := 0;
        end;
    end if;
    if v_open = '{}' or ((v_seen.contested or v_seen.restricted) and v_again_ms is null) then
        return;
    end if;

    -- 3. Tell the claims that got nothing when to come again.
    if v_again_ms is null then
        v_now := clock_timestamp();
        v_claimable_at := queen.job_claimable_at_v1(p_partition_id, p_group, v_now);
        v_again_ms := case
            when v_claimable_at is not null
                then least(
                    greatest(ceil(1000 * extract(epoch from v_claimable_at - v_now)), c_soon),
                    2147483647)
        end;
    end if;
    v_out.partition_id := null;
    v_out.take := null;
    v_out.blob := null;
    v_out.held := false;
    v_out.retry_after_ms := v_again_ms;
    foreach v_out.claim in array v_open loop
        return next v_out;
    end loop;
end
$$;
