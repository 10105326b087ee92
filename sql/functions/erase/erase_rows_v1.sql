-- erase_rows_v1: one bounded step of a stage that works on the rows of one table.
--
-- Parameters: p_action  delete, count, or unname, which takes the job's id out of a row of
--                 flow_jobs
--             p_stage   a row of erase_stages_v1
--             p_queue .. p_ids  the parameters of its conditions
--             p_after   NULL, or `next` of the step before
--             p_step    most rows that it walks or changes. A count without a walk has no bound.
-- Returns:    matched  the partition's rows that it has changed or counted
--             next     NULL = the stage is done
-- Algorithm:  it locks in one statement and writes in the next, so it sees a row that changed while
--             it waited.
-- Tables:     that of the stage, those of flow_jobs_drop_v1
-- Locks:      its rows FOR UPDATE, in a walk ascending by the key
create or replace function queen.erase_rows_v1(
    p_action text,
    p_stage record,
    p_queue text,
    p_queue_id uuid,
    p_names text[],
    p_ids uuid[],
    p_after text,
    p_step int,
    out matched bigint,
    out next text
)
language plpgsql
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    v_rows text := format('from queen.%I as stored where %s', p_stage.relation, p_stage.scope);
    v_places tid[];
begin
    -- 1. In a walk, narrow the scope to the next page.
    if p_stage.walk_key is not null then
        if p_after is not null then
            v_rows := v_rows || format(' and %I > %L', p_stage.walk_key, p_after);
        end if;
        execute format(
            'select stored.%1$I::text %2$s order by stored.%1$I offset %3$s limit 1',
            p_stage.walk_key, v_rows, p_step - 1)
        into next
        using p_queue, p_queue_id, p_names, p_ids;
        if next is not null then
            v_rows := v_rows || format(' and %I <= %L', p_stage.walk_key, next);
        end if;
    end if;
    v_rows := concat_ws(' and ', v_rows, p_stage.match);

    -- 2. Count the partition's rows, or lock them.
    if p_action = 'count' then
        execute 'select count(*) ' || v_rows
        into matched
        using p_queue, p_queue_id, p_names, p_ids;
        return;
    end if;
    execute format(
        'select array(select ctid %s %s for update)',
        v_rows,
        coalesce('order by ' || quote_ident(p_stage.walk_key), 'limit ' || p_step))
    into v_places
    using p_queue, p_queue_id, p_names, p_ids;
    matched := cardinality(v_places);
    if matched = 0 then
        return;
    elsif p_stage.walk_key is null and matched = p_step then
        next := '';
    end if;

    -- 3. Change them.
    if p_action = 'unname' then
        update queen.flow_jobs
        set timer_key = flow_jobs.message_id::text, job_id = null
        where flow_jobs.ctid = any (v_places);
        return;
    end if;
    if p_stage.relation = 'log_timers' then
        perform queen.flow_jobs_drop_v1(array_agg(timer.message_id))
        from queen.log_timers as timer
        where timer.ctid = any (v_places) and timer.in_flow;
    end if;
    execute format(
        'delete from queen.%I where ctid = any ($1) and queen.storage_pace_v1(%s)',
        p_stage.relation,
        coalesce('coalesce(pg_column_size(' || quote_ident(p_stage.payload) || '), 0)', '0'))
    using v_places;
end
$$;
