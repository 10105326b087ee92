-- job_retries_serve_v2: gives each claim a due retry of one of its ordered partitions, if there is
-- one. That uses up the claim.
--
-- Parameters and result: as log_pop_serve_v1
-- Algorithm:  the retry is leased together with its cursor. It waits while an earlier delivery of
--             the partition is unfinished, because the cursor keeps the counts of that, and when it
--             is the turn of a new message.
-- Tables:     queues, consumer_groups_metadata, log_groups, log_partitions (read), log_consumers
--             (update), those of job_redeliver_v2
-- Locks, in order: log_consumers FOR UPDATE SKIP LOCKED, those of job_redeliver_v2: never waits.
create or replace function queen.job_retries_serve_v2(
    p_claims int[],
    p_partition_ids uuid[],
    p_groups text[],
    p_queues text[],
    p_pops queen.pop_requests
)
returns setof queen.served_segment
language plpgsql
as $$
#variable_conflict use_column
declare
    c_now constant timestamptz := clock_timestamp();
    v_served int[] := '{}';
    v_group text;
    v_seen record;
    v_out queen.served_segment;
    v_cursor queen.log_consumers;
    v_change bigint;
    v_seconds int;
    v_worker text;
begin
    v_out.more := true;
    for v_out.claim, v_out.partition_id, v_group, v_out.rank in
        select u.*
        from unnest(p_claims, p_partition_ids, p_groups)
            with ordinality as u (claim, id, name, rank)
        cross join lateral queen.log_cursor_v1(u.id, u.name) as c
        where c.jobs_floor < c_now and not queen.job_cursor_is_v1(c.partition_id, c.consumer_group)
        order by u.rank
    loop
        continue when v_out.claim = any (v_served);
        select q, g.id as group_id, p.name, locked.cursor, n.waits
        into v_seen
        from (select v_out.partition_id as id, v_out.claim as number) as u
        cross join lateral (
            select x as cursor
            from queen.log_consumers x, queen.claim_hold_v1(x, c_now) as hold
            where x.ctid = (select r.place from queen.log_cursor_row_v1(u.id, v_group) as r)
              and hold.reason is null
            for update of x skip locked
        ) as locked
        cross join lateral queen.log_partition_v1(u.id) as p
        join queen.queues q on q.id = p.queue_id and q.name = coalesce(p_queues[u.number], q.name)
        join lateral queen.log_group_v1(q.id, v_group) as g on g.id <= (locked.cursor).epoch
        left join lateral (
            select true as waits
            from (select greatest((locked.cursor).committed + 1, p.log_start) as head) as w,
                 queen.log_head_v1(p.id, w.head) as h,
                 queen.claim_hold_v1(
                     locked.cursor, c_now, q, p.last_offset - w.head + 1, h.created_at) as hold
            where w.head <= p.last_offset and hold.reason is null and g.keeps_state is null
        ) as n on true
        where (n.waits and queen.cursor_owes_turn_v1(locked.cursor)) is not true
          and (greatest((locked.cursor).attempt_offset, (locked.cursor).batch_end)
                   > (locked.cursor).committed
               and p.last_offset
                   >= greatest((locked.cursor).committed + 1, p.log_start)) is not true
          and (p_queues is null
               or exists (select from queen.log_plain_claim_v1(q.id, q.name, v_group, 0)));
        continue when not found;
        v_cursor := v_seen.cursor;

        select r."offset", r.lease_seconds, r.attempt, r.base_offset, r."offset" - r.base_offset,
               r.take, r.created_at, r.blob, r.last_error
        into v_out.batch_end, v_out.lease_seconds, v_out.attempt, v_out.base_offset,
             v_out.start_idx, v_out.take, v_out.created_at, v_out.blob, v_out.last_error
        from queen.job_redeliver_v2(
            v_seen.q, v_cursor, v_seen.group_id, c_now, array[v_out.claim], p_pops) as r;
        if v_out.take >= 0 and not p_pops.auto_ack[v_out.claim] then
            v_change := nextval('queen.log_cursor_changes');
            v_seconds := v_out.lease_seconds;
            v_worker := p_pops.workers[v_out.claim];
            update queen.log_consumers c
            set (batch_end, worker_id, lease_expires_at, lease_acquired_at, handoff_from,
                 released_at, committed, batch_retry_count, attempt_offset, attempt_count,
                 total_consumed, lease_conflated, sizing, expiries_since_late_ack)
                    = (
                        select *
                        from queen.cursor_leased_v1(
                            row(c.*), c_now, v_worker, v_seconds, -1, c.committed)
                    ),
                last_change = v_change,
                generation = queen.cursor_generation_v1(row(c.*), v_change)
            where c.partition_id = v_cursor.partition_id
              and c.consumer_group = v_group
              and c.generation = v_cursor.generation;
        else
            perform queen.job_cursor_settle_v1(
                v_cursor.partition_id, v_group, v_seen.group_id, c_now);
        end if;
        continue when v_out.take is null;
        if v_seen.waits and v_out.take >= 0 then
            update queen.log_consumers c
            set passed_over = queen.cursor_passed_over_v1(c.passed_over, c.committed)
            where c.ctid = (
                      select r.place
                      from queen.log_cursor_row_v1(v_cursor.partition_id, v_group) as r
                  );
        end if;
        v_out.queue := (v_seen.q).name;
        v_out.partition := v_seen.name;
        return next v_out;
        v_served := v_served || v_out.claim;
    end loop;
end
$$;
