-- A bookmark never hides a row, and a generation never duplicates one.
\ir ../sessions.psql
select no_plan();
set synchronous_commit = off;

-- Sets, moves or removes a timer and a schedule with the same key.
create function public.write(p_queue text, p_key text, p_at timestamptz) returns text language plpgsql as $$
begin
    if p_at is null then
        delete from queen.log_timers where queue = p_queue and timer_key = p_key;
        delete from queen.schedules where queue = p_queue and key = p_key;
        return '';
    end if;
    insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob,
                                  created_at, updated_at)
    values (p_queue, p_key, 'p', p_at, p_at, '', md5(p_queue || p_key)::uuid, '', 'x', now(), now())
    on conflict (queue, timer_key) do update set visible_at = p_at;
    insert into queen.schedules (queue, key, every_seconds, partition, payload, next_at)
    values (p_queue, p_key, 1, 'p', '1', p_at)
    on conflict (queue, key, generation) do update set next_at = p_at;
    return '';
exception when unique_violation then -- so that a subtransaction writes
    raise;
end $$;

-- Whether the session's searches agree with reading everything.
create function public.agrees(p_upto timestamptz) returns text language sql as $$
    with due as (select (t.visible_at, t.updated_at, t.message_id, t.queue)::queen.timer_position as p, t.queue
                 from queen.log_timers t where t.visible_at <= now())
    select (queen.timers_first_v1(p_upto) is not distinct from
                (select p from due where (p).visible_at <= p_upto order by p limit 1)
            and queen.schedules_first_v1(p_upto) is not distinct from
                (select min(visible_at) from queen.schedules where visible_at <= p_upto)
            and (queen.timers_turn_v2('', 10, now())).heads
                = array(select distinct on (queue) p from due
                        where queue <> (select queue from due order by p limit 1) order by queue desc, p))::text $$;

-- Three sessions write, search, commit and roll back at random. Each has its own keys, so none waits.
create function pg_temp.walk(p_steps int) returns int language plpgsql as $$
declare
    v_session text;
    v_at timestamptz;
    v_dice float8;
begin
    perform pg_temp.do(name, 'begin') from pids;
    for i in 1 .. p_steps loop
        v_session := chr(ascii('a') + floor(3 * random())::int);
        v_at := timestamptz '2020-01-01' + floor(8 * random()) * interval '1 hour';
        v_dice := random();
        if v_dice < 0.4 then
            perform pg_temp.on(v_session, format('select write(%L, %L, %L)', floor(2 * random()), v_session,
                                                 case when v_dice < 0.2 then v_at
                                                      when v_dice < 0.3 then 'infinity' end));
        elsif v_dice < 0.65 then
            perform pg_temp.do(v_session, case when v_dice < 0.6 then 'commit' else 'rollback' end || '; begin');
        elsif pg_temp.on(v_session, format('select agrees(%L)', v_at)) <> 'true' then
            return i;
        end if;
    end loop;
    return null;
end $$;
select setseed(0.5) \g /dev/null
select is(pg_temp.walk(pg_temp.sized(1200, 30000)), null, 'no search misses a row, whenever its writer commits');
select pg_temp.do(name, 'rollback') from pids \g /dev/null

-- More queues than the bookmark of turns keeps, while it lasts and when it is made.
truncate queen.log_timers;
select write('flood', 'k', '2019-01-01'), queen.timers_turn_v2('', 50, now()) \g /dev/null
select count(write('many' || n, 'k', '2020-01-01')) from generate_series(1, 300) as n \g /dev/null
create temp view served as
with recursive turns (n, below, heads) as (
    select 0, '', null::queen.timer_position[]
    union all
    select n + 1, t.* from turns, queen.timers_turn_v2(below, 50, now()) as t where n < 6
) select count(distinct h.queue) from turns, unnest(heads) as h;
select is(count, 300::bigint, 'each of many new queues gets its turn') from served;
select is((queen.bookmark_v1('timer_queues')).place, null, 'and the bookmark stays small');
reset queen.bookmark_timer_queues;
select is(count, 300::bigint, 'so it does in a new session') from served;

-- Session a has found no row, and stops before its insert. Meanwhile the row is made, and moves to another generation.
create function public.stop() returns trigger language plpgsql as $$
begin
    perform pg_advisory_xact_lock(1);
    return new;
end $$;
create trigger stop before insert on queen.job_keys for each row execute function public.stop();
create trigger stop before insert on queen.schedules for each row execute function public.stop();
create function pg_temp.race(p_make text, p_move text) returns text language plpgsql as $$
begin
    perform pg_temp.on('b', 'select pg_advisory_lock(1)'), pg_temp.send('a', p_make);
    assert pg_temp.blocked('a');
    perform pg_temp.on('b', p_make), pg_temp.on('b', p_move), pg_temp.on('b', 'select pg_advisory_unlock(1)');
    return pg_temp.fetch('a');
end $$;
select is(pg_temp.race(c.sql, c.sql), 't', 'a claim that was overtaken succeeds')
from (values ($$select queen.job_key_claim_v1('q', 'k', 'h', 't', gen_random_uuid(), now(), false) is null$$)) c (sql);
select is(count(*), 1::bigint, 'and its key has one row') from queen.job_keys where kept_for is null;
select is(pg_temp.race($$select key from queen.schedule_put_v1('q', 'k', null, null, 1, 'p', '1', null)$$,
                       'update queen.schedules set generation = queen.generation_now_v1() returning key'),
          'k', 'so does a PUT');
select is(count(*), 1::bigint, 'and its schedule has one row') from queen.schedules where queue = 'q';

select * from finish();
