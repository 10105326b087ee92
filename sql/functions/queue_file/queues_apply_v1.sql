-- queues_apply_v1: makes queues and their schedules match a queue file, all or none.
--
-- Parameters: p_queues, p_options  distinct names, and a JSON object for each
--             p_owners .. p_skips  for each schedule its queue, and the arguments of
--                 schedule_put_v1
--             p_matched_at  its updated_at when the caller found that it matches the file, else
--                 NULL. Only the caller can compare encrypted payloads.
--             p_dry_run     everything is done and then rolled back
--             p_same_at     like p_matched_at, but whichever key has encrypted it
-- Returns:    rows of these kinds:
--             queue     it was created
--             option    subject changed from old_value to new_value, which are JSON
--             schedule  subject is its key, and `schedule` its former row. It was deleted unless
--             the file has it.
--             warning   subject is the text
--             audit     subject lists the changed options, and old_value the weakened safeguards
-- Raises:     QS003 if one of p_first_at has passed; the errors of the functions that it calls
-- Tables:     queues, schedules (insert, update, delete)
-- Locks, in order: the queues' schedules by (queue, key), new queues by name, the queues FOR UPDATE
--             by id, new schedules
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
    p_syntaxes int[],
    p_skips boolean[],
    p_matched_at timestamptz[],
    p_override boolean,
    p_dry_run boolean,
    p_same_at timestamptz[] default null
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
    v_existing text[];
    v_options text;
    v_wanted record;
begin
    perform
    from queen.schedules s
    where s.queue = any (p_queues)
    order by s.queue, s.key
    for update;
    v_existing := array(select q.name from queen.queues q where q.name = any (p_queues));
    perform queen.log_queue_create_v1(p_queues);
    perform
    from queen.queues q
    where q.name = any (p_queues)
    order by q.id
    for update;

    for queue_name, v_options in select * from unnest(p_queues, p_options) loop
        return query
        select queue_name, a.*, null::queen.schedules
        from queen.queue_apply_options_v1(
            queue_name,
            queen.queue_file_options_v1(queue_name, v_options),
            queue_name <> all (v_existing), p_override) as a;
    end loop;

    kind := 'schedule';
    for v_wanted in
        select *
        from unnest(
            p_owners, p_keys, p_crons, p_timezones, p_every_seconds, p_partitions, p_payloads,
            p_first_at, p_syntaxes, p_skips, p_matched_at, p_same_at) as u (
            queue, key, cron, timezone, every_seconds, partition, payload, first_at, syntax, skips,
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
            p_cron_syntax => v_wanted.syntax,
            p_skips_overlap => v_wanted.skips,
            p_same_at => v_wanted.same_at);
        if not found then
            raise exception 'the first tick of a schedule has passed' using errcode = 'QS003';
        end if;
        return next;
    end loop;
    return query
    delete from queen.schedules s
    where s.queue = any (p_queues)
      and (s.queue, s.key) not in (select * from unnest(p_owners, p_keys))
    returning s.queue, kind, s.key, null::text, null::text, s;
    return query
    select s.queue, text 'warning',
           format(
               'schedule "%s": overlap has no effect: it applies only to jobs without a partition',
               s.key),
           null::text, null::text, null::queen.schedules
    from queen.schedules s
    join queen.queues q on q.name = s.queue
    where s.queue = any (p_queues)
      and s.skips_overlap
      and (s.partition <> 'Default' or queen.spread_in_effect_v1(q.spread, q.lease_scope) >= 0)
    order by s.key;

    if p_dry_run then
        raise sqlstate 'QS004';
    end if;
exception when sqlstate 'QS004' then
    return; -- the rows outlast the rollback
end
$$;
