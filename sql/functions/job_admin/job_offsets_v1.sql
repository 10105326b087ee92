-- job_offsets_v1: the next jobs of a group in one partition and one state: completed ones newest
-- first, the others in push order.
--
-- Parameters: p_state  scheduled, ready, running, retrying, cancelled or completed; p_after  the
--                 last offset of the page before; NULL = none
-- Algorithm:  jobs without a row are a range of offsets, from which the others are taken out in
--             growing windows.
--             The primary key might pass many rows that are deleted or in other states. So a first
--             page uses it only if there is more than a page, and half of its first rows match.
-- Tables:     log_jobs, those of job_position_v1 and job_letters_at_v1 (read)
-- Locks:      none
create or replace function queen.job_offsets_v1(
    p_group queen.log_groups,
    p_partition_id uuid,
    p_state text,
    p_after bigint,
    p_limit int,
    p_now timestamptz
)
returns bigint[]
language plpgsql stable
set enable_sort = off
as $$
declare
    c_widest constant int := 50000;
    c_back constant boolean := p_state = 'completed';
    c_ready constant boolean := p_state = 'ready';
    c_running constant boolean := p_state = 'running';
    v_position record := queen.job_position_v1(p_group, p_partition_id, p_now);
    c_since constant timestamptz := case
        when c_ready then (v_position.cursor).jobs_floor
        else p_now
    end;
    c_until constant timestamptz := case when c_ready then p_now else 'infinity' end;
    c_due constant bigint := least(
        v_position.last,
        case
            when p_state in ('scheduled', 'ready')
                then queen.job_due_upto_v1(p_group.queue_id, p_partition_id, p_now)
        end);
    c_pausing constant bigint :=
        queen.job_pausing_v1(v_position.cursor, v_position.committed, p_now);
    v_low bigint := case p_state
        when 'completed' then v_position.first
        when 'running' then v_position.committed + 1
        when 'retrying' then c_pausing
        when 'ready' then greatest(v_position.leased, v_position.committed) + 1
        when 'scheduled' then greatest(v_position.leased, c_due) + 1
    end;
    v_high bigint := case p_state
        when 'completed'
            then greatest(v_position.committed, upper((v_position.cursor).set_aside) - 1)
        when 'running' then v_position.leased
        when 'retrying' then c_pausing
        when 'ready' then c_due
        else v_position.last
    end;
    -- The messages without a row that the group has finished with
    c_passed constant int8multirange := queen.offsets_between_v1(0, v_position.committed)
        + coalesce((v_position.cursor).set_aside, '{}');
    v_width bigint := p_limit;
    v_from bigint;
    v_upto bigint;
    v_found bigint[] := '{}';
begin
    -- 1. Narrow the state's range of offsets to what follows the page before.
    if c_back then
        v_high := least(v_high, p_after - 1);
    elsif v_low <= p_after then
        v_low := p_after + 1;
    end if;

    -- 2. Collect the jobs without a row from that range, in growing windows.
    while v_low <= v_high and cardinality(v_found) < p_limit loop
        v_from := case when c_back then greatest(v_low, v_high - v_width + 1) else v_low end;
        v_upto := least(v_high, v_from + v_width - 1);
        v_found := v_found
            || array(
                select job_offset
                from generate_series(v_from, v_upto) as job_offset
                where (job_offset <@ c_passed) = c_back
                  and (c_ready and job_offset = c_pausing) is not true
                except
                select job."offset"
                from queen.log_jobs job
                where job.group_id = p_group.id
                  and job.partition_id = p_partition_id
                  and job."offset" between v_from and v_upto
                  and not (c_back and job.reason is not distinct from 'completed')
                except
                select letter."offset"
                from queen.job_letters_at_v1(
                    p_group.consumer_group, p_partition_id, v_from, v_upto) as letter
                where c_back
            );
        if c_back then
            v_high := v_from - 1;
        else
            v_low := v_upto + 1;
        end if;
        v_width := least(4 * v_width, c_widest);
    end loop;

    -- 3. Add the jobs that have a row.
    if p_state = 'scheduled' then
        null; -- no row has that state
    elsif p_state = 'cancelled' then
        -- 3a. Cancelled rows, but for those that stand for a dead letter or a held replay.
        v_found := array(
            select job_offset
            from queen.jobs_cancelled_v1(
                p_group.id, p_partition_id, coalesce(p_after + 1, 0)) as job_offset
            where (
                      select (job."offset" >= v_position.first or job.blob is not null)
                      and not queen.job_is_filed_v1(job, p_group.consumer_group)
                      and (job.reason is distinct from 'replayed'
                           or not exists (
                               select
                               from queen.job_held_replays_v1(
                                   p_group.id, p_partition_id, job_offset, job_offset)
                           ))
                      from queen.job_row_v1(p_group.id, p_partition_id, job_offset) as job
                  )
            limit p_limit
        );
    elsif c_back then
        -- 3b. Jobs ahead of the cursor that were acked before their delivery.
        v_found := v_found
            || array(
                select job."offset"
                from queen.log_jobs job
                where job.group_id = p_group.id
                  and job.partition_id = p_partition_id
                  and job."offset" > v_position.committed
                  and (job."offset" >= p_after) is not true
                  and job.reason = 'completed'
            );
    elsif c_running then
        -- 3c. Rows with a live lease.
        v_found := v_found
            || array(
                select job."offset"
                from queen.jobs_with_lease_v1(
                    p_group.id, p_partition_id, (v_position.cursor).jobs_floor) as job
                where job.due_at >= p_now
                  and (job."offset" >= v_position.first or job.copied_at is not null)
                  and (job."offset" <= p_after) is not true
            );
    elsif p_after is null
        and p_limit > (
            select count(*)
            from (
                select queen.job_state_v1(job, p_now) as state
                from queen.log_jobs job
                where job.group_id = p_group.id and job.partition_id = p_partition_id
                order by job."offset"
                limit 2 * p_limit
            ) as first_rows
            where first_rows.state = p_state
              and exists (
                  select
                  from queen.jobs_open_v1(p_group.id, p_partition_id, c_since, c_until) as job
                  where c_ready or job.leased_at is null
                  offset p_limit
              )
        )
    then
        -- 3d. A first page of ready or retrying rows, by the index of due times: they fit into one
        -- page, or fewer than half of the first rows by offset match.
        v_found := v_found
            || array(
                select job."offset"
                from queen.jobs_open_v1(p_group.id, p_partition_id, c_since, c_until) as job
                where ((c_ready or job.leased_at is null)
                       and (job."offset" >= v_position.first or job.copied_at is not null)
                       and (job."offset" <= p_after) is not true) is true
                order by job."offset" + 0
                limit p_limit
            );
    else
        -- 3e. Any other page of ready or retrying rows, by the primary key.
        v_found := v_found
            || array(
                select job."offset"
                from queen.log_jobs job
                where job.group_id = p_group.id
                  and job.partition_id = p_partition_id
                  and job."offset" > coalesce(p_after, -1)
                  and queen.job_state_v1(job, p_now) = p_state
                  and (job."offset" >= v_position.first or job.blob is not null) is true
                order by job."offset"
                limit p_limit
            );
    end if;

    -- 4. Sort the offsets, and keep one page.
    return array(
        select job_offset
        from unnest(v_found) as job_offset
        order by case when c_back then -job_offset else job_offset end
        limit p_limit
    );
end
$$;
