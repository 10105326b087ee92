-- job_claim_v2: locks a job cursor and serves its claims. Each gets either jobs that come back, or
-- new ones.
--
-- Parameters: p_seen     the cursor as the caller has read it
--             p_start, p_last  the first and last stored offset
--             p_oldest   when the next new job was pushed; NULL = none may be handed out yet
--             p_due_upto as of claim_hold_v1; p_due  some row is due
--             p_claims   their numbers
-- Returns:    as job_redeliver_v2 and job_deal_v2, with the claim's width. A claim that
--             minPopWaitTime holds has only hold_ms.
-- Algorithm:  when it is the new jobs' turn, they get as many claims as they can use, and due rows
--             get the others.
--             Jobs that were given back unstarted go first, and use no turn.
-- Tables:     those of the functions called
-- Locks, in order: the cursor FOR UPDATE, those of group_admit_v1 and job_redeliver_v2
create or replace function queen.job_claim_v2(
    p_queue queen.queues,
    p_seen queen.log_consumers,
    p_group_id bigint,
    p_start bigint,
    p_last bigint,
    p_oldest timestamptz,
    p_due_upto timestamptz,
    p_due boolean,
    p_claims int[],
    p_pops queen.pop_requests
)
returns table (
    claim int,
    "offset" bigint,
    lease_seconds int,
    attempt int,
    base_offset bigint,
    take int,
    created_at timestamptz,
    blob bytea,
    last_error text,
    width int,
    hold_ms int
)
language plpgsql
as $$
#variable_conflict use_column
declare
    c_widest constant int := 1000;
    c_limited constant boolean := queen.claim_is_restricted_v1(p_queue, p_seen.consumer_group);
    v_cursor queen.log_consumers;
    v_now timestamptz;
    v_admitted record;
    v_room int; -- jobs that the limits allow; NULL = any number
    v_pace record;
    v_widths int[] := p_pops.max_partitions;
    v_sized boolean[] := p_pops.auto_ack;
    v_open int[] := p_claims; -- those that have nothing yet
    v_ids uuid[] := '{}'; -- of the jobs that count for a limit
    v_owed int := 0; -- claims that are kept for new jobs
    v_take_turns boolean := true; -- due rows and new jobs do
    v_full_ms int; -- until minPopWaitTime ends
begin
    -- 1. Lock the cursor. Give up if its epoch has changed since the caller read it.
    select *
    into v_cursor
    from queen.log_consumers consumer
    where consumer.partition_id = p_seen.partition_id
      and consumer.consumer_group = p_seen.consumer_group
    order by consumer.generation desc
    limit 1
    for update;
    if v_cursor.epoch is distinct from p_seen.epoch then
        return;
    end if;

    -- 2. Ask how many jobs the group's limits allow.
    if c_limited then
        v_admitted := queen.group_admit_v1(p_queue, v_cursor.consumer_group);
        v_room := least(v_admitted.places, v_admitted.messages);
        if v_room = 0 then
            return;
        end if;
    end if;
    v_now := clock_timestamp();
    p_start := greatest(p_start, v_cursor.committed + 1);

    -- 3. Decide how many claims are kept for new jobs. They get some only if it is their turn,
    -- minPopWaitTime has passed, and no unstarted job goes first.
    if p_queue.min_pop_wait_time > 0 and p_oldest > v_now - interval '1 hour' then
        v_full_ms := p_queue.min_pop_wait_time - 1000 * extract(epoch from v_now - p_oldest);
    end if;
    if p_due and p_oldest is not null then
        v_take_turns := queen.jobs_unstarted_at_v1(v_cursor, p_group_id, v_now) is null;
    end if;
    if v_take_turns
        and p_oldest is not null
        and queen.cursor_owes_turn_v1(v_cursor)
        and (v_full_ms > 0) is not true
    then
        v_owed := least(greatest(p_last - p_start + 1, 0), cardinality(p_claims), v_room);
    end if;

    -- 4. Give due rows to the other claims.
    if not p_due then
        v_cursor.passed_over := null;
    elsif v_owed < cardinality(p_claims) then
        width := 1;
        for claim, "offset", lease_seconds, attempt, base_offset, take, created_at, blob,
            last_error in
            select *
            from queen.job_redeliver_v2(
                p_queue, v_cursor, p_group_id, v_now, p_claims[v_owed + 1 :], p_pops,
                v_room - v_owed)
        loop
            if take >= 0 then
                v_cursor.released_at := v_now;
            end if;
            if take >= 0 and v_take_turns then
                v_cursor.passed_over := case
                    when p_oldest is not null
                        then queen.cursor_passed_over_v1(v_cursor.passed_over, p_start - 1)
                end;
            end if;
            return next;
            v_open := array_remove(v_open, claim);
            if c_limited and take > 0 then
                v_ids := v_ids || queen.job_id_v1(v_cursor.partition_id, "offset");
            end if;
        end loop;
    end if;

    -- 5. Choose the width of each open claim. Hold a claim that minPopWaitTime lets wait for more.
    width := null;
    if p_oldest is null then
        v_open := '{}';
    elsif (queen.options_in_force_v1(p_queue, p_seen.consumer_group)).retry_limit = 0 then
        -- a batch handler fails all its jobs at once, and none would get a try of its own
        width := 1;
    elsif 0 = any (p_pops.max_partitions) and v_open <> '{}' then
        v_pace := queen.job_width_v1(
            v_cursor, p_group_id, v_now, p_last - p_start + 1, p_oldest, cardinality(v_open),
            queen.lease_seconds_v1(
                p_queue, p_seen.consumer_group, p_pops.lease_seconds[v_open[1]]));
        width := v_pace.width;
        v_cursor.job_leases := v_pace.leases;
    end if;
    foreach claim in array v_open loop
        v_sized[claim] :=
            p_pops.max_partitions[claim] = 0
            or p_pops.budgets[claim] = 0
            or p_pops.chosen[claim] is not null;
        v_widths[claim] := least(
            coalesce(nullif(p_pops.max_partitions[claim], 0), width),
            nullif(p_pops.budgets[claim], 0), c_widest);
        if v_full_ms > 0 and p_pops.hold_ms[claim] > 0 and p_start + v_widths[claim] - 1 > p_last
        then
            hold_ms := least(v_full_ms, p_pops.hold_ms[claim]);
            return next;
            v_open := array_remove(v_open, claim);
        end if;
    end loop;

    -- 6. Deal new jobs to the open claims. This also writes the cursor.
    p_pops.budgets := v_widths;
    attempt := 1;
    last_error := null;
    hold_ms := null;
    for claim, "offset", lease_seconds, base_offset, take, created_at, blob in
        select *
        from queen.job_deal_v2(
            p_queue, v_cursor, p_group_id, v_now, p_start, p_due_upto, v_open, p_pops, v_sized,
            v_room - cardinality(v_ids))
    loop
        width := v_widths[claim];
        return next;
        v_open := array_remove(v_open, claim);
        if c_limited then
            v_ids := v_ids
                || array(
                    select queen.job_id_v1(v_cursor.partition_id, job_offset)
                    from generate_series("offset", "offset" + take - 1) as job_offset
                );
        end if;
    end loop;

    -- 7. If claims were kept for new jobs, give due rows to those that are still open.
    if p_due and v_owed > 0 and v_open <> '{}' then
        width := 1;
        for claim, "offset", lease_seconds, attempt, base_offset, take, created_at, blob,
            last_error in
            select *
            from queen.job_redeliver_v2(
                p_queue, v_cursor, p_group_id, v_now, v_open, p_pops, v_room - cardinality(v_ids))
        loop
            return next;
            if c_limited and take > 0 then
                v_ids := v_ids || queen.job_id_v1(v_cursor.partition_id, "offset");
            end if;
        end loop;
    end if;

    -- 8. Charge the jobs to the group's limits.
    if c_limited then
        perform queen.group_charge_v1(p_queue, v_admitted.usage, v_ids, cardinality(v_ids));
    end if;
end
$$;
