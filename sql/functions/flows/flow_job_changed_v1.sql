-- flow_job_changed_v1: the trigger that tells the step of a change in flow_jobs (README.md).
--
-- Tables:     flow_changes, flow_arrivals (insert)
-- Locks:      none
create or replace function queen.flow_job_changed_v1()
returns trigger
language plpgsql
as $$
declare
    c_only_key constant int := queen.flow_kind_v1('[]');
    c_open constant int := (new.state = 'open' is true)::int - (old.state = 'open' is true)::int;
    c_cooling constant int := num_nonnulls(new.cools_until) - num_nonnulls(old.cools_until);
    c_resting constant int := (new.watch = 'rest' is true)::int - (old.watch = 'rest' is true)::int;
    c_delayed constant int :=
        ((new.state = 'held' and new.kind = c_only_key) is true)::int
            - ((old.state = 'held' and old.kind = c_only_key) is true)::int;
    c_check_at constant timestamptz := least(new.check_at, new.cools_until);
    v_ended_quickly boolean;
    v_number bigint;
begin
    if c_open + c_cooling < 0 then
        v_ended_quickly :=
            old.watch = 'new'
            and old.listed_at > clock_timestamp() - 1.5 * queen.flows_interval_v1();
    end if;
    -- An open job that only moves between other lists means nothing to its key.
    if (old.state = 'open' and new.state = 'open') is not true
        or c_cooling <> 0
        or 'rest' in (old.watch, new.watch)
        or c_check_at is not null
    then
        insert into queen.flow_changes (
            key, open, cooling, resting, delayed, held_kind, due_at, message_id, rests_since,
            check_at, queue, ended_quickly)
        values (coalesce(new.key, old.key), c_open, c_cooling, c_resting, c_delayed,
                case when new.state = 'held' then new.kind end,
                new.due_at,
                coalesce(case when new.state = 'held' then new.turn_id end, new.message_id),
                case when new.watch = 'rest' then new.listed_at end,
                c_check_at, new.queue, v_ended_quickly);
    end if;
    if new.watch <> 'cooling'
        and (new.watch, new.partition_id, new."offset", new.message_id) is distinct from (
            old.watch, old.partition_id, old."offset", old.message_id)
    then
        v_number := case new.watch
            when 'failed' then uuid_hash(new.message_id)
            else new."offset"
        end;
        insert into queen.flow_arrivals (watch, partition_id, numbers)
        values (new.watch,
                case when new.watch <> 'failed' then new.partition_id end,
                int8range(v_number, v_number + 1));
    end if;
    return null;
end
$$;

-- The counts of flow_keys are exact only if the trigger and the record of all older rows commit
-- together.
do $$
begin
    if exists (select from pg_trigger t
               where t.tgrelid = 'queen.flow_jobs'::regclass and t.tgname = 'flow_job_changed') then
        return;
    end if;
    create trigger flow_job_changed after insert or update or delete on queen.flow_jobs for each row
    execute function queen.flow_job_changed_v1();
    delete from queen.flow_changes;
    delete from queen.flow_keys;
    insert into queen.flow_changes (
        key, open, cooling, resting, delayed, held_kind, due_at, message_id, rests_since)
    select f.key, count(*) filter (where f.state = 'open'), count(f.cools_until),
           count(*) filter (where f.watch = 'rest'),
           count(*) filter (where f.state = 'held' and f.kind = 0),
           f.kind, '-infinity', '00000000-0000-0000-0000-000000000000', '-infinity'
    from queen.flow_jobs f group by f.key, f.kind;
    insert into queen.flow_changes (key, message_id, check_at, queue)
    select f.key, f.message_id, least(f.check_at, f.cools_until), f.queue
    from queen.flow_jobs f where least(f.check_at, f.cools_until) is not null;
    insert into queen.flow_arrivals (watch, partition_id, numbers)
    select distinct f.watch, case when f.watch <> 'failed' then f.partition_id end,
           int8range(-(1::bigint << 61), 1::bigint << 61)
    from queen.flow_jobs f where f.watch <> 'cooling';
end
$$;
