-- job_step_v1: one step of cancelling or running all jobs in a state. Dead ones have
-- job_letters_v1.
--
-- Parameters: p_action .. p_state  as of job_change_v1; p_id, p_number  where the step before has
--                 ended; NULL = none
--             p_began  of job_cutoff_v1, at a dry run or the first step; NULL = now
--             p_cause  of dlq_cause_v1, for retrying jobs; '' = all
-- Returns:    changed, fired  as of job_change_v1
--             id, number  where it has ended; NULL = it was the last
-- Algorithm:  the places are read without a lock, and at most 1,000 are changed. What is pushed
--             after p_began is left alone, so that the steps end. The jobs that delayedProcessing
--             holds get steps of their own, after the timers.
-- Tables, Locks: those of job_places_v1, job_change_v1 and job_cursor_pass_v1
create or replace function queen.job_step_v1(
    p_action text,
    p_queue_id uuid,
    p_group text,
    p_state text,
    p_id uuid,
    p_number bigint,
    inout p_began bigint,
    p_cause text default '',
    out changed bigint,
    out fired bigint,
    out id uuid,
    out number bigint
)
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
#variable_conflict use_variable
declare
    c_step constant int := 1000;
    c_past_end constant bigint := 1::bigint << 62; -- above every offset
    c_jobs constant uuid := queen.job_partition_of_v1(p_queue_id);
    c_source constant text := case
        when p_state in ('scheduled', 'held') and (p_id = c_jobs) is not true then 'timer'
        else 'log'
    end;
    c_delayed constant boolean :=
        p_state = 'scheduled'
        and p_action = 'cancel'
        and queen.job_due_upto_v1(p_queue_id, c_jobs, now()) is not null
        and queen.job_delayed_cancels_v1(p_queue_id, p_group);
    v_group queen.log_groups := queen.job_group_v1(p_queue_id, p_group);
    v_last bigint; -- of the job partition at p_began
    v_places record;
begin
    -- 1. Fix the cutoff, so that later pushes are left alone.
    p_began := least(p_began, queen.job_cutoff_v1(p_queue_id, p_state));
    v_last := case
        when p_state = 'scheduled' then queen.log_offset_at_v1(c_jobs, queen.job_time_v1(p_began))
        else p_began
    end;

    -- 2. In the first step on a queue without a group, check that group 0 can take all the rows.
    if p_group is null and p_state = 'ready' and p_id is null then
        perform queen.jobs_early_check_v1(
            least(v_last, queen.job_due_upto_v1(p_queue_id, c_jobs, now())) - position.first + 1)
        from queen.job_position_v1(v_group, c_jobs, now()) as position;
    elsif p_group is null and c_delayed and p_id is null then
        perform queen.jobs_early_check_v1(
            v_last - greatest(queen.job_due_upto_v1(p_queue_id, c_jobs, now()), position.first - 1))
        from queen.job_position_v1(v_group, c_jobs, now()) as position;
    end if;

    -- 3. Read the next places, and choose those to change. In an ordered partition, only a retry or
    -- a message with a row is chosen.
    select count(*) as seen,
           array_agg(place.id order by place.ord) filter (where choice.wanted) as ids,
           array_agg(place.number order by place.ord) filter (where choice.wanted) as numbers,
           (array_agg(place.id order by place.ord desc))[1] as id,
           (array_agg(place.number order by place.ord desc))[1] as number,
           max(place.number) filter (where choice.wanted and place.id = c_jobs) as upto
    into v_places
    from queen.job_places_v1(v_group, p_state, c_source, p_id, p_number, c_step, clock_timestamp())
        with ordinality as place (source, id, number, ord)
    cross join lateral (
        select case
            when c_source = 'timer'
                then (
                    select timer.created_at <= queen.job_time_v1(p_began)
                    from queen.job_timer_v1(p_queue_id, place.id, place.number) as timer
                )
            when place.id = c_jobs and (place.number <= v_last) is not true then false
            when p_cause <> ''
                then (
                    select error is not null and queen.dlq_cause_v1(error) = p_cause
                    from queen.log_cursor_v1(place.id, p_group) as consumer
                    left join queen.job_row_v1(v_group.id, place.id, place.number) as job on true
                    cross join queen.job_retry_error_v1(
                        job, consumer.last_error, place.number) as error
                )
            when place.id = c_jobs or p_state = 'retrying' then true
            else exists (select from queen.job_row_v1(v_group.id, place.id, place.number))
        end as wanted
        offset 0
    ) as choice
    where place.source = c_source
      and (p_state <> 'scheduled' or c_source = 'timer' or place.id = c_jobs);

    -- 4. Change the jobs.
    select outcome.*
    into changed, fired
    from queen.job_change_v1(
        p_action, p_queue_id, p_group, p_state, c_source, coalesce(v_places.ids, '{}'),
        v_places.numbers) as outcome;

    -- 5. Move the job cursor past the changed jobs, so that no pop has to pass them one by one.
    if p_state <> 'retrying'
        and changed > 0
        and v_places.upto is not null
        and queen.job_cursor_is_v1(c_jobs, p_group)
    then
        perform queen.job_cursor_pass_v1(
            queen.job_group_v1(p_queue_id, p_group), c_jobs, v_places.upto);
    end if;

    -- 6. Say where the next step starts: after a full page, or else at the delayed jobs.
    if v_places.seen = c_step then
        id := v_places.id;
        number := case
            when id = c_jobs and v_places.number >= v_last then c_past_end
            else v_places.number
        end;
    elsif c_source = 'timer' and c_delayed then
        select c_jobs, -1 into id, number;
    end if;
end
$$;
