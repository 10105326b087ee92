-- job_places_v1: the places of a group's next jobs in one state.
--
-- Parameters: p_group  of job_group_v1; p_source, p_id, p_number  the last place of the page
--                 before; NULL = none
--             p_partition  as clients name it; '' = any
-- Algorithm:  timers come by their time, and dead ones newest first. The others come by partition,
--             as of job_offsets_v1:
--             the job partition, and then the others by id. Timers precede the scheduled and
--             cancelled jobs of the log.
--             Open jobs are searched in the group's work list, unless the group lacks cursors.
-- Tables:     log_timers, cancelled_timers, log_dlq, log_catalog, those of log_listed_v1 and
--             job_offsets_v1 (read)
-- Locks:      none
create or replace function queen.job_places_v1(
    p_group queen.log_groups,
    p_state text,
    p_source text,
    p_id uuid,
    p_number bigint,
    p_limit int,
    p_now timestamptz,
    p_partition text default ''
)
returns table (source text, id uuid, number bigint)
language plpgsql stable
as $$
#variable_conflict use_column
declare
    c_nil constant uuid := '00000000-0000-0000-0000-000000000000';
    c_jobs constant uuid := queen.job_partition_of_v1(p_group.queue_id);
    c_listed constant boolean :=
        p_state in ('scheduled', 'ready', 'running', 'retrying')
        and p_group.cursors_from is not null
        and not p_group.seeding;
    c_only constant uuid[] := case
        when p_partition <> ''
            then array(select queen.partitions_named_v1(p_group.queue_id, p_partition))
    end;
    v_after uuid;
    v_partition uuid;
    v_offsets bigint[];
    v_rows int;
begin
    -- 1. Return the places outside the log: timers, dead letters or cancelled timers.
    if p_state in ('scheduled', 'held') and p_source is distinct from 'log' then
        return query
        select 'timer', timer.id, queen.job_number_v1(timer.due)
        from queen.job_timer_places_v1(
            p_group.queue_id, p_state, p_id, p_number, p_limit, p_partition) as timer;
        get diagnostics v_rows = row_count;
    elsif p_state = 'dead' then
        return query
        select 'letter', letter.*
        from queen.job_letters_page_v1(p_group, p_id, p_number, p_limit, c_only) as letter;
        return;
    elsif p_state = 'cancelled' and p_source is distinct from 'log' then
        return query
        select 'cancelled', timer.message_id, 0::bigint
        from queen.cancelled_timers timer
        where timer.queue_id = p_group.queue_id
          and timer.message_id > coalesce(p_id, c_nil)
          and p_partition in ('', timer.partition)
        order by timer.message_id
        limit p_limit;
        get diagnostics v_rows = row_count;
    end if;
    if v_rows is not null then
        p_limit := p_limit - v_rows;
        p_id := null;
    end if;

    -- 2. Stop if the log can have no job in this state. Group 0 stands for a queue without a group.
    if p_state = 'held'
        or (p_group.id = 0 and p_state not in ('scheduled', 'ready', 'cancelled'))
        or (p_state = 'scheduled'
            and (
                select queue.delayed_processing = 0
                from queen.queues queue
                where queue.id = p_group.queue_id
            ))
    then
        return;
    end if;

    -- 3. Fill the page from the log. Start with the partition in which the page before ended, or
    -- else with the job partition. The others follow by id.
    v_after := coalesce(nullif(p_id, c_jobs), c_nil);
    for v_partition in
        select catalog.id
        from queen.log_catalog_v1(coalesce(p_id, c_jobs)) as catalog
        where catalog.queue_id = p_group.queue_id and (catalog.id = any (c_only)) is not false
        union all
        select named.id
        from unnest(c_only) as named (id)
        where named.id > v_after and named.id is distinct from c_jobs
        union all
        select other.id
        from (
            (
                select distinct listed.partition_id
                from queen.log_listed_v1(p_group.queue_id, p_group.id) as listed
                where c_listed and listed.partition_id > v_after
                order by 1
            )
            union all
            (
                select catalog.id
                from queen.log_catalog catalog
                where not c_listed
                  and p_state <> 'cancelled'
                  and catalog.queue_id = p_group.queue_id
                  and catalog.id > v_after
                  and catalog.id <> '00000000-0000-0000-0000-000000000000'
                order by catalog.id
            )
            union all
            select with_rows.id
            from queen.job_group_partitions_v1(p_group) as with_rows (id)
            where p_state = 'cancelled' and with_rows.id > v_after
        ) as other (id)
        where c_only is null and other.id is distinct from c_jobs
    loop
        exit when p_limit = 0;
        v_offsets := queen.job_offsets_v1(
            p_group, v_partition, p_state,
            case when v_partition = p_id then p_number end,
            p_limit, p_now);
        return query select 'log', v_partition, unnest(v_offsets);
        p_limit := p_limit - cardinality(v_offsets);
    end loop;
end
$$;
