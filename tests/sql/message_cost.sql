-- The rows that one message reads and writes when its consumer keeps up, or on its way through a timer or the outbox.
begin;
\ir helpers.psql
select no_plan();

create temp view touched as
select sum(pg_stat_get_xact_tuples_fetched(oid))
       + sum(pg_stat_get_xact_tuples_returned(oid)) filter (where relkind = 'r') as read,
       sum(pg_stat_get_xact_tuples_inserted(oid) + pg_stat_get_xact_tuples_updated(oid)
           + pg_stat_get_xact_tuples_deleted(oid)) as written
from pg_class where relnamespace = 'queen'::regnamespace and relkind in ('r', 'i');

-- Runs statements that must each return true.
create function pg_temp.cost(variadic p_calls text[], out read int, out written int) language plpgsql as $$
declare
    c_before constant touched := (select t from touched t);
    v_call text;
    v_done boolean;
begin
    foreach v_call in array p_calls loop
        execute v_call into v_done;
        assert v_done, v_call;
    end loop;
    select t.read - c_before.read, t.written - c_before.written into read, written from touched t;
end $$;

-- A push that leases its message to a poll, and its ack.
create function pg_temp.message(p_queue text, p_partition text, out read int, out written int) language sql as $$
    select c.*
    from queen.log_partition_v1(pg_temp.pid(p_queue, p_partition)) as p
    join queen.queues q on q.id = p.queue_id,
    lateral (select array[pg_temp.hash(p.last_offset::text)]) as m (hashes),
    pg_temp.cost(
        format($f$select take = 1 from queen.log_push_lease_v1(pg_temp.with_vouch(queen.segments_by_id_v1('{%s}', '{1}', %L), '{0}', '{%s}', %L, %4$L), '{x}', null,
                      '{g}', '{1}', '{600}', '{w}', '{batch}', '{1}', p_limited => %L)$f$,
               p.id, m.hashes, case when q.dedup_window_seconds = 0 then -1 else p.last_offset end,
               array[p.last_created_at], q.max_size > 0),
        format(case when queen.job_partition_is_v1(p.id)
                    then $f$select true from queen.job_complete_v1('{1}', '{%s}', '{g}', '{w}', '{""}', '{%s}', %L)$f$
                    else $f$select ok from queen.log_ack_multi_v1('{%s}', '{g}', '{%s}', '{w}', '{1}')$f$ end,
               p.id, p.last_offset + 1, m.hashes)) as c $$;

-- The cost of a message in a new queue, whose other partitions have just been written and consumed.
create function pg_temp.settled(p_options jsonb, p_others int default 1, out read int, out written int)
language plpgsql as $$
declare
    c_queue constant text := gen_random_uuid();
    c_partition constant text := case when p_options ? 'profile' then queen.job_partition_name_v1() else 'p' end;
begin
    perform pg_temp.configure(c_queue, p_options);
    perform pg_temp.push(c_queue, c_partition, '{first}'), pg_temp.push_wide(c_queue, p_others);
    while pg_temp.pop(c_queue, 'w', 1000, 1000, p_auto => true) like '%:%' loop end loop;
    perform pg_temp.message(c_queue, c_partition);
    update queen.queue_sizes set shared_until = counted_at + interval '1 microsecond'; -- or it expires in a second
    select * into read, written from pg_temp.message(c_queue, c_partition);
end $$;

create temp table plain as
select * from (values ('an ordered message', '{}'::jsonb), ('a job', '{"profile": "jobs"}')) as k (what, options),
              pg_temp.settled(k.options);
select ok(read between 1 and 20 and written between 1 and 8, format('%s reads %s rows, writes %s', what, read, written))
from plain;
select cmp_ok(c.read + c.written, '<=', p.read + p.written + v.more, p.what || ' ' || v.what)
from plain p,
     (values ('beside 50 recently written partitions', '{}'::jsonb, 50, 2),
             ('without a dedup window', '{"dedupWindowSeconds": 0}', 1, 2),
             ('below a maxSize', '{"maxSize": 100}', 1, 15),
             ('below a rateLimit', '{"rateLimit": {"messages": 1000, "perSeconds": 3600}}', 1, 10),
             ('below a maxConcurrency', '{"maxConcurrency": 100}', 1, 25)) as v (what, options, others, more),
     pg_temp.settled(p.options || v.options, v.others) as c;

-- Delayed pushes
create function pg_temp.delay(p_id uuid default gen_random_uuid()) returns boolean language sql as $$
    select count(*) = 1
    from queen.log_push_delayed_v1(queen.segments_by_name_v1('{later}', '{p}', '{0}', '{""}'), '{""}', p_id, 0, '{push}', '{later}', array[p_id::text], '{p}', '{1}', array[p_id::text::bytea],
        array[p_id], array[pg_temp.hash(p_id::text)], '{x}', true, p_timer_flows => null) $$;
select pg_temp.push('later', 'p', '{first}'), count(pg_temp.delay()) from generate_series(1, 49) \g /dev/null
select ok(read <= 5 and written = 1, format('a delayed push beside 49 others reads %s rows, writes %s', read, written))
from pg_temp.cost('select pg_temp.delay()');
select cmp_ok(read, '<=', 8 * 50, 'a fire reads a few rows for each timer')
from pg_temp.cost('select fired = 50 from queen.log_timers_fire_v2(100, p_ahead_ms => null) where queue is null');

-- The outbox
set constraints all immediate;
select count(queen.push('later', 'p', '1'::json)) from generate_series(1, 50) \g /dev/null
select cmp_ok(read, '<=', 8 * 50, 'a drain reads a few rows for each message')
from pg_temp.cost($$
    select s.status = 1 and cardinality(o.ids) = 50
    from (select array_agg(id), string_agg(pg_temp.hash(id::text), '') from queen.outbox_read_v1(p_most_rows => 1000, p_most_bytes => 8 << 20)) o (ids, hashes),
         queen.outbox_store_v1(queen.segments_by_name_v1('{later}', '{p}', '{50}', array[o.hashes]), '{x}', null, false, 0, o.ids, '{}', p_spread_to => null) as s$$);

select * from finish();
rollback;
