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
    v_at record := queen.job_position_v1(p_group, p_partition_id, p_now);
    c_since constant timestamptz := case when c_ready then (v_at.cursor).jobs_floor else p_now end;
    c_until constant timestamptz := case when c_ready then p_now else 'infinity' end;
    c_due constant bigint := least(
        v_at.last,
        case
            when p_state in ('scheduled', 'ready')
                then queen.job_due_upto_v1(p_group.queue_id, p_partition_id, p_now)
        end);
    v_low bigint := case p_state
        when 'completed' then v_at.first
        when 'running' then v_at.committed + 1
        when 'ready' then v_at.leased + 1
        when 'scheduled' then greatest(v_at.leased, c_due) + 1
    end;
    v_high bigint := case p_state
        when 'completed' then v_at.committed
        when 'running' then v_at.leased
        when 'ready' then c_due
        else v_at.last
    end;
    v_width bigint := p_limit;
    v_from bigint;
    v_upto bigint;
    v_found bigint[] := '{}';
begin
    if c_back then
        v_high := least(v_high, p_after - 1);
    elsif v_low <= p_after then
        v_low := p_after + 1;
    end if;
    while v_low <= v_high and cardinality(v_found) < p_limit loop
        v_from := case when c_back then greatest(v_low, v_high - v_width + 1) else v_low end;
        v_upto := least(v_high, v_from + v_width - 1);
        v_found := v_found
            || array(
                select generate_series(v_from, v_upto)
                except
                select j."offset"
                from queen.log_jobs j
                where j.group_id = p_group.id
                  and j.partition_id = p_partition_id
                  and j."offset" between v_from and v_upto
                  and not (c_back and j.reason is not distinct from 'completed')
                except
                select l."offset"
                from queen.job_letters_at_v1(
                    p_group.consumer_group, p_partition_id, v_from, v_upto) as l
                where c_back
            );
        if c_back then
            v_high := v_from - 1;
        else
            v_low := v_upto + 1;
        end if;
        v_width := least(4 * v_width, c_widest);
    end loop;
    if p_state = 'scheduled' then
        null; -- no row has that state
    elsif p_state = 'cancelled' then
        v_found := array(
            select o
            from queen.jobs_cancelled_v1(p_group.id, p_partition_id, coalesce(p_after + 1, 0)) as o
            where (
                      select (j."offset" >= v_at.first or j.blob is not null)
                      and not queen.job_is_filed_v1(j, p_group.consumer_group)
                      and (j.reason is distinct from 'replayed'
                           or not exists (
                               select
                               from queen.job_held_replays_v1(p_group.id, p_partition_id, o, o)
                           ))
                      from queen.job_row_v1(p_group.id, p_partition_id, o) as j
                  )
            limit p_limit
        );
    elsif c_back then
        v_found := v_found
            || array(
                select j."offset"
                from queen.log_jobs j
                where j.group_id = p_group.id
                  and j.partition_id = p_partition_id
                  and j."offset" > v_at.committed
                  and (j."offset" >= p_after) is not true
                  and j.reason = 'completed'
            );
    elsif c_running then
        v_found := v_found
            || array(
                select j."offset"
                from queen.jobs_with_lease_v1(
                    p_group.id, p_partition_id, (v_at.cursor).jobs_floor) as j
                where j.due_at >= p_now
                  and (j."offset" >= v_at.first or j.copied_at is not null)
                  and (j."offset" <= p_after) is not true
            );
    elsif p_after is null
        and p_limit > (
            select count(*)
            from (
                select queen.job_state_v1(j, p_now) as state
                from queen.log_jobs j
                where j.group_id = p_group.id and j.partition_id = p_partition_id
                order by j."offset"
                limit 2 * p_limit
            ) as f
            where f.state = p_state
              and exists (
                  select
                  from queen.jobs_open_v1(p_group.id, p_partition_id, c_since, c_until) as j
                  where c_ready or j.leased_at is null
                  offset p_limit
              )
        )
    then
        v_found := v_found
            || array(
                select j."offset"
                from queen.jobs_open_v1(p_group.id, p_partition_id, c_since, c_until) as j
                where ((c_ready or j.leased_at is null)
                       and (j."offset" >= v_at.first or j.copied_at is not null)
                       and (j."offset" <= p_after) is not true) is true
                order by j."offset" + 0
                limit p_limit
            );
    else
        v_found := v_found
            || array(
                select j."offset"
                from queen.log_jobs j
                where j.group_id = p_group.id
                  and j.partition_id = p_partition_id
                  and j."offset" > coalesce(p_after, -1)
                  and queen.job_state_v1(j, p_now) = p_state
                  and (j."offset" >= v_at.first or j.blob is not null) is true
                order by j."offset"
                limit p_limit
            );
    end if;
    return array(
        select o
        from unnest(v_found) as o
        order by case when c_back then -o else o end
        limit p_limit
    );
end
$$;
