-- definitions_apply_v1: merges definitions into their queues, all or none (README.md).
--
-- Parameters: p_queues, p_options  distinct names, and a JSON object for each
--             p_worker     the id of the worker that sends them; NULL = they apply whichever
--                 workers run
--             p_uptime_ms  how long that worker has run
--             p_admin      as of configure_v2
-- Returns:    as queues_apply_v1
-- Algorithm:  calls for one queue take turns. Otherwise one could hold a schedule that has just
--             been created, and wait for the queue, which an earlier call holds that has not seen
--             the schedule.
-- Tables:     queue_definitions (insert, update), those of the functions that it calls
-- Locks, in order: advisory locks ascending, the defined schedules by (queue, key), new queues by
--             name, the queues FOR UPDATE by id, the row of defining_workers, new schedules
create or replace function queen.definitions_apply_v1(
    p_queues text[],
    p_options text[],
    p_schedules queen.defined_schedule[],
    p_worker text default null,
    p_uptime_ms bigint default 0,
    p_admin boolean default false
)
returns table (
    queue_name text,
    kind text,
    subject text,
    old_value text,
    new_value text,
    schedule queen.schedules
)
language plpgsql
as $$
declare
    c_lock_mask constant int := 63; -- PostgreSQL's lock table has 64 places for each session
    v_options text;
    v_queue queen.queues;
    v_last queen.queue_definitions;
    v_worker queen.defining_workers;
    v_replaceable text[] := p_queues;
    v_sent_before text[];
    v_is_start boolean;
begin
    -- 1. Wait for other calls on these queues, and lock the schedules that are sent or defined.
    perform pg_advisory_xact_lock(hashtext('queen.definitions'), slots.slot)
    from (select distinct hashtext(unnest(p_queues)) & c_lock_mask as slot order by 1) as slots;
    perform
    from (
             select sent.queue collate "C", sent.key collate "C"
             from unnest(p_schedules) as sent
             union
             select queues.name, jsonb_object_keys(queue_definitions.schedules)
             from queen.queues
             join queen.queue_definitions on queue_definitions.queue_id = queues.id
             where queues.name = any (p_queues)
             order by 1, 2
         ) as defined (queue, key),
         lateral (
             select
             from queen.schedules
             where schedules.queue = defined.queue and schedules.key = defined.key
             for update
         ) as locked;

    -- 2. Create the missing queues, and lock all of them.
    return query
    select *
    from queen.definitions_create_v1(
        p_queues, p_options, p_may_configure => true, p_locks_all => true, p_admin => p_admin);
    -- Another call may have created one of them meanwhile.
    perform
    from queen.queues
    where queues.name = any (p_queues)
    order by queues.id
    for update;

    -- 3. Record the worker, and find the queues whose definition it should replace.
    if p_worker is not null then
        select named.queues
        into v_sent_before
        from queen.defining_workers named
        where named.key = queen.worker_key_v1(p_worker);
        v_worker := queen.defining_worker_add_v1(p_worker, p_uptime_ms, p_queues);
        v_replaceable := queen.definitions_replaceable_v1(v_worker, p_queues);
    end if;

    -- 4. Merge the options and schedules, where the definition is replaceable or the worker's own.
    for queue_name, v_options in select * from unnest(p_queues, p_options) loop
        select * into v_queue from queen.queues where queues.name = queue_name;
        if not found then
            raise serialization_failure using message = 'the queue was deleted meanwhile';
        end if;
        select *
        into v_last
        from queen.queue_definitions
        where queue_definitions.queue_id = v_queue.id;
        continue when queue_name <> all (v_replaceable)
            and v_last.worker is distinct from v_worker.key;
        -- A worker that the broker has forgotten also seems to send its first definition.
        v_is_start :=
            (queue_name = any (v_sent_before)
             or v_last.worker = v_worker.key
             or v_last.started_at >= v_worker.started_at) is not true;
        insert into queen.queue_definitions (queue_id, worker, started_at)
        values (v_queue.id, v_worker.key, coalesce(v_worker.started_at, clock_timestamp()))
        on conflict (queue_id)
        do update
        set worker = excluded.worker, started_at = excluded.started_at;
        return query
        select queue_name, merged.*, null::queen.schedules as schedule
        from queen.definition_options_merge_v1(
            v_queue, v_last.options,
            queen.job_queue_options_v1()
                || queen.queue_file_options_v1(queue_name, v_options),
            p_admin, p_of_worker => p_worker is not null) as merged;
        return query
        select queue_name, merged.kind, merged.subject,
               null as old_value,
               null as new_value,
               merged.schedule
        from queen.definition_schedules_merge_v1(
            v_queue, v_last.schedules,
            array(select sent from unnest(p_schedules) as sent where sent.queue = queue_name),
            v_is_start) as merged;
    end loop;
end
$$;
