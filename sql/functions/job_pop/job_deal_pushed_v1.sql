-- job_deal_pushed_v1: job_deal_v2 within a push, for polls of an undelayed group that wait for its
-- jobs.
--
-- Parameters: p_claims  their numbers in p_pops, whose budgets are jobs. None has autoAck.
--             p_spare   so many other polls can take the rows that are due
-- Returns:    as job_deal_v2, but no row for a claim that is too large. wait_ms: as of
--             job_wait_ms_v1, behind the row.
-- Algorithm:  new jobs never take a poll, or a place under a limit, that a due row needs.
-- Tables:     queues, log_groups, log_partitions (read), those of job_deal_v2 and group_charge_v1
-- Locks:      the caller holds the cursor; those of group_admit_v1
create or replace function queen.job_deal_pushed_v1(
    p_cursor queen.log_consumers, p_claims int[], p_spare int, p_pops queen.pop_requests
)
returns table (
    claim int,
    "offset" bigint,
    lease_seconds int,
    base_offset bigint,
    take int,
    created_at timestamptz,
    blob bytea,
    wait_ms int
)
language plpgsql
as $$
#variable_conflict use_column
declare
    c_now constant timestamptz := clock_timestamp();
    c_id constant uuid := p_cursor.partition_id;
    c_group constant text := p_cursor.consumer_group;
    v_sized boolean[] := array_fill(false, array[cardinality(p_pops.budgets)]);
    v_seen record;
    v_admitted record;
    v_room int;
    v_ids uuid[] := '{}'; -- of the jobs that count for a limit
begin
    select q,
           g.id as group_id,
           p.last_offset, w.ms,
           queen.claim_is_restricted_v1(row(q.*), c_group) as limited
    into v_seen
    from queen.log_partition_v1(c_id) as p
    join queen.queues q on q.id = p.queue_id
    cross join lateral queen.log_group_v1(p.queue_id, c_group) as g
    cross join lateral queen.job_wait_ms_v1(g.id, c_id, p_cursor.jobs_floor, c_now, 0) as w
    where p_cursor.epoch >= g.id
      and p_cursor.committed + 1 >= p.log_start
      and not g.seeding
      and not queen.job_group_is_ordered_v1(c_group, g.keeps_state);
    if not found then
        return;
    elsif v_seen.ms = 0 then
        perform
        from queen.job_wait_ms_v1(v_seen.group_id, c_id, p_cursor.jobs_floor, c_now, p_spare) as w
        where w.ms > 0 and not v_seen.limited;
        if not found then
            return;
        end if;
    end if;
    if v_seen.limited then
        v_admitted := queen.group_admit_v1(v_seen.q, c_group);
        v_room := least(v_admitted.places, v_admitted.messages);
    end if;
    p_cursor.passed_over := case when v_seen.ms = 0 then p_cursor.passed_over end;
    p_pops.auto_ack := v_sized;
    foreach claim in array p_claims loop
        v_sized[claim] := p_pops.chosen[claim] is not null;
    end loop;
    for claim, "offset", lease_seconds, base_offset, take, created_at, blob in
        select *
        from queen.job_deal_v2(
            v_seen.q, p_cursor, v_seen.group_id, c_now, p_cursor.committed + 1, 'infinity',
            p_claims, p_pops, v_sized, v_room) as d
        where d.take > 0
    loop
        wait_ms := case when "offset" + take > v_seen.last_offset then v_seen.ms else 0 end;
        return next;
        if v_seen.limited then
            v_ids := v_ids
                || array(
                    select queen.job_id_v1(c_id, "offset" + n)
                    from generate_series(0, take - 1) as n
                );
        end if;
    end loop;
    if v_ids <> '{}' then
        perform queen.group_charge_v1(v_seen.q, v_admitted.usage, v_ids, cardinality(v_ids));
    end if;
end
$$;
