-- queues_apply_v1: makes queues, their groups and schedules match a queue file, all or none.
--
-- Parameters: p_queues, p_options  distinct names, and a JSON object for each
--             p_owners .. p_skips  for each schedule its queue, and the arguments of
--                 schedule_put_v1
--             p_matched_at  its updated_at when the caller found that it matches the file, else
--                 NULL. Only the caller can compare encrypted payloads.
--             p_dry_run     everything is done and then rolled back
--             p_same_at     like p_matched_at, but whichever key has encrypted it
--             p_admin       as of configure_v2
--             p_groups      for each queue a JSON object, as queue_apply_groups_v1 takes it;
--                 NULL = its groups stay as they are
--             p_filters     the same for queue_apply_filters_v1
-- Returns:    rows of these kinds:
--             queue     it was created
--             option    subject changed from old_value to new_value, which are JSON
--             group     the same for the own options of the group subject; NULL = it has none
--             filter    the same for its condition
--             schedule  subject is its key, and `schedule` its former row. It was deleted unless
--                       the file has it.
--             warning   subject is the text
--             audit     subject lists the changed options, and old_value the weakened safeguards
--             group_audit  subject is a group, and old_value lists its changed options
--             deletes   only in a dry run: subject is an entry of configure_deletes_v1
-- Raises:     QS003 if one of p_first_at has passed; the errors of the functions that it calls
-- Tables:     queues, schedules (insert, update, delete)
-- Locks, in order: that of readers_turn_v1 if the file has a filter, or one of the queues is or
--             becomes a reader; the queues' schedules by (queue, key), new queues by name, the
--             queues FOR UPDATE by id, those of queue_file_routes_prepare_v1, configure_v2 and
--             queue_apply_filters_v1, new schedules
create or replace function queen.queues_apply_v1(
    p_queues text[],
    p_options text[],
    p_owners text[],
    p_keys text[],
    p_crons text[],
    p_timezones text[],
    p_every_seconds int[],
    p_partitions text[],
    p_payloads bytea[],
    p_first_at timestamptz[],
    p_skips boolean[],
    p_matched_at timestamptz[],
    p_override boolean,
    p_dry_run boolean,
    p_same_at timestamptz[],
    p_admin boolean default false,
    p_groups text[] default null,
    p_filters text[] default null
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
    c_options constant jsonb[] := array(
        select queen.queue_file_options_v1(listed.name, listed.options)
        from unnest(p_queues, p_options) as listed (name, options)
    );
    v_has_routes boolean;
    v_existing text[];
    v_index int;
    v_configuring text;
    v_queue queen.queues;
    v_wanted record;
    v_old_rows queen.queues[];
    v_new_rows queen.queues[];
begin
    -- 1. Wait for other changes of reading queues. Lock the schedules, create the missing queues,
    --    and lock the queues.
    v_has_routes :=
        exists (select from unnest(c_options) as options where options ? 'from')
        or exists (select from unnest(p_filters) as filters where filters <> '{}')
        or exists (
            select
            from queen.queues
            where queues.name = any (p_queues) and queues.reads_from is not null
        );
    perform queen.readers_turn_v1(p_queues[1]) where v_has_routes;
    perform
    from queen.schedules
    where schedules.queue = any (p_queues)
    order by schedules.queue, schedules.key
    for update;
    perform queen.queue_names_check_v1(p_queues);
    v_existing := array(select queues.name from queen.queues where queues.name = any (p_queues));
    perform queen.log_queue_create_v1(p_queues);
    perform
    from queen.queues
    where queues.name = any (p_queues)
    order by queues.id
    for update;
    perform from queen.queues where queues.name = any (p_queues) and queues.reads_from is not null;
    if found and not v_has_routes then
        raise serialization_failure using message = 'a queue has become a reader meanwhile';
    end if;

    -- 2. Apply the options of each queue, and the options and conditions of its groups.
    foreach v_index in array queen.queue_file_routes_prepare_v1(p_queues, c_options) loop
        queue_name := p_queues[v_index];
        select * into v_queue from queen.queues where queues.name = queue_name;
        v_configuring := queue_name;
        return query
        select queue_name, change.*, null::queen.schedules as schedule
        from queen.queue_apply_options_v1(
            queue_name, c_options[v_index], queue_name <> all (v_existing), p_override, p_admin
        ) as change;
        if found and p_dry_run then
            v_old_rows := v_old_rows || v_queue;
            v_new_rows := v_new_rows
                || (select queues from queen.queues where queues.name = queue_name);
        end if;
        v_configuring := null;
        if p_groups[v_index] <> '{}'
            or p_groups[v_index] = '{}' and v_queue.group_overrides is not null
        then
            return query
            select queue_name, change.*, null::queen.schedules as schedule
            from queen.queue_apply_groups_v1(
                v_queue, p_groups[v_index]::json, v_queue.protected and not p_override
            ) as change;
            return query
            select queue_name, change.*, null::queen.schedules as schedule
            from queen.queue_apply_filters_v1(
                v_queue, p_groups[v_index]::jsonb, p_filters[v_index]::jsonb,
                v_queue.protected and not p_override
            ) as change;
        end if;
    end loop;

    -- 3. Put each schedule of the file, unless the stored one matches it.
    kind := 'schedule';
    for v_wanted in
        select *
        from unnest(
            p_owners, p_keys, p_crons, p_timezones, p_every_seconds, p_partitions, p_payloads,
            p_first_at, p_skips, p_matched_at, p_same_at) as wanted (
            queue, key, cron, timezone, every_seconds, partition, payload, first_at, skips,
            matched_at, same_at)
    loop
        queue_name := v_wanted.queue;
        subject := v_wanted.key;
        select * into schedule from queen.schedule_get_v1(queue_name, subject);
        continue when schedule.updated_at = v_wanted.matched_at;
        perform
        from queen.schedule_put_v1(
            queue_name, subject, nullif(v_wanted.cron, ''), nullif(v_wanted.timezone, ''),
            nullif(v_wanted.every_seconds, 0), v_wanted.partition, v_wanted.payload,
            v_wanted.first_at,
            p_skips_overlap => v_wanted.skips,
            p_same_at => v_wanted.same_at);
        if not found then
            raise exception 'the first tick of a schedule has passed' using errcode = 'QS003';
        end if;
        return next;
    end loop;

    -- 4. Delete the schedules of these queues that the file lacks.
    return query
    delete from queen.schedules stored
    where stored.queue = any (p_queues)
      and (stored.queue, stored.key) not in (select * from unnest(p_owners, p_keys))
    returning stored.queue, kind, stored.key, null::text as old_value, null::text as new_value,
              stored;

    -- 5. Warn of each schedule whose overlap setting has no effect.
    return query
    select schedules.queue, text 'warning' as kind,
           format(
               'schedule "%s": overlap has no effect: it applies only to jobs without a partition',
               schedules.key) as subject,
           null::text as old_value, null::text as new_value, null::queen.schedules as schedule
    from queen.schedules
    join queen.queues on queues.name = schedules.queue
    where schedules.queue = any (p_queues)
      and schedules.skips_overlap
      and (schedules.partition <> 'Default'
           or queen.spread_in_effect_v1(queues.spread, queues.lease_scope) >= 0)
    order by schedules.key;

    -- 6. Roll back a dry run.
    if p_dry_run then
        raise sqlstate 'QS004';
    end if;
exception
    when sqlstate 'QS004' then
        -- The rows so far outlast the rollback.
        return query
        select (v_new_rows[place]).name, text 'deletes' as kind,
               entry::text as subject, null::text as old_value, null::text as new_value,
               null::queen.schedules as schedule
        from generate_subscripts(v_new_rows, 1) as place,
             queen.configure_deletes_v1(v_old_rows[place], v_new_rows[place]) as entry
        order by entry -> 'queue';
    when data_exception then
        if v_configuring is null then
            raise;
        end if;
        raise exception '%: options: %', queen.queue_file_place_v1(v_configuring, null), sqlerrm
            using errcode = sqlstate;
end
$$;
