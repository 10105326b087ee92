-- A pop costs the same beside any number of held partitions, and finds each as soon as its hold ends.
\ir ../sessions.psql
select no_plan();

select is_empty($$
    select p.proname from pg_proc p, regexp_matches(p.prosrc, 'update\s+queen.log_consumers\M[^;]*', 'g') as u (found)
    where p.pronamespace = 'queen'::regnamespace and u.found[1] !~ 'shelved\s+='
      and u.found[1] !~ 'set\s+(position_metadata|released_signal|skips|yielded_at|expiries_since_late_ack|last_error|consumption|batch_end|single_offsets|given_up)\s+='
      and p.proname !~ '^(log_pop_(serve|batch|one|wait)|log_push_lease|job_(deal|pop_one|retries_serve))_'
      and p.proname !~ '^(log_renew|dlq_delete)_'$$,
    'every update of a cursor unshelves it, except claims, renewals and notes, which end no hold');

-- The rows and index entries that a statement reads.
create function pg_temp.cost(p_sql text) returns bigint language plpgsql as $$
declare
    c_read constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class
                               where relnamespace = 'queen'::regnamespace$q$;
    v_before bigint;
    v_after bigint;
begin
    execute p_sql;
    execute c_read into v_before;
    execute p_sql;
    execute c_read into v_after;
    return v_after - v_before;
end $$;

create temp table kinds (kind text, options jsonb, nacked boolean);
insert into kinds values
    ('leased', '{}', false), ('limited', '{"rateLimit": {"messages": 9999, "perSeconds": 1}}', false),
    ('delayed', '{"delayedProcessing": 3600}', false), ('window', '{"windowBuffer": 3600}', false),
    ('paused', '{"retryDelay": 3600000}', true),
    ('retry', '{"retryDelay": 3600000, "retryMode": "later"}', true);

-- A queue whose partitions p1001 and following have each been held for a minute.
create function pg_temp.hold(p_queue text, p_kind text, p_count int default 40) returns void language sql as $$
    select pg_temp.configure(p_queue, options || jsonb_build_object('leaseTime', 3600, 'namespace', p_queue))
    from kinds where kind = p_kind;
    select pg_temp.pop(p_queue, 'w');
    select pg_temp.push_wide(p_queue, p_count);
    select pg_temp.pop(p_queue, 'w', p_count, p_count);
    select pg_temp.ack(p_queue, 'w', 'old:failed', 'g', 'p' || 1000 + n)
    from kinds, generate_series(1, p_count) as n where kind = p_kind and nacked;
    update queen.log_consumers set lease_acquired_at = now() - interval '1 minute' where lease_acquired_at >= now();
    update queen.log_partitions set last_write_at = now() - interval '1 minute'
    where queue_id = (select id from queen.queues where name = p_queue) $$;

select pg_temp.hold(kind, kind), pg_temp.hold(kind || '2', kind, 70) from kinds \g /dev/null
select matches(pg_temp.pop(kind || n, 'x'), '^wait \d{6,}$', kind || n || ': a pop is told when the first hold ends')
from kinds, unnest('{"",2}'::text[]) as n;
select pg_temp.upkeep();
vacuum queen.log_work;
select cmp_ok(pg_temp.cost(format(c.sql, kind || '2')), '<', 5 + pg_temp.cost(format(c.sql, kind)),
              kind || ': flat ' || c.name)
from kinds, (values
    ('pop', $$select pg_temp.pop(%L, 'x', 10, 10)$$),
    ('autopilot', $$select pg_temp.pop(%L, 'x', 0, 0)$$),
    ('namespace', $$select queen.log_pop_discover_v1(%L, '', 'g', 1, 1, 0, 'x', false, 'all', '', p_conflate => null, p_width => null, p_most_bytes => null, p_cut_bytes => null, p_chosen => null, p_retry_width => 1, p_queues => null, p_skipped => null)$$),
    ('ready board', $$select queen.log_pop_ready_v1('{%s}', '{g}', 2000, '{-infinity}')$$)) as c (name, sql);
select cmp_ok(next_ms, '>', 100000, 'the ready board is told that too')
from queen.log_pop_ready_v1('{leased}', '{g}', 9, '{-infinity}');

select pg_temp.push('leased', 'p1001', '{new}'), pg_temp.ack('leased', 'w', 'old:completed', 'g', 'p1001');
select is(pg_temp.pop('leased', 'x'), 'p1001:new', 'an ack ends a hold');
select pg_temp.ack('leased', 'w', 'old:retry', 'g', 'p1002'), pg_temp.upkeep();
select is(pg_temp.pop('leased', 'x'), 'p1002:old', 'a nack does, also after a sweep');
select is(renewed::int, 70, 'a renewal finds its cursors') from queen.log_renew_lease_v2('w', 7200,
    array(select pg_temp.pid('leased2', 'p' || n) from generate_series(1001, 1070) as n));
select is(count(*), 70::bigint, 'and does not list them again')
from queen.queues q, queen.log_listed_v1(q.id, queen.log_group_id_v1(q.id, 'g')) where q.name = 'leased2';
select queen.lease_end_v1('g', 'leased2', 'p1003', false, p_ids => '');
select is(pg_temp.pop('leased2', 'x'), 'p1003:old', 'an admin ends a renewed lease');
select queen.group_seek_v2('g', 'paused', 'p1001', false, '1970-01-01Z', p_ids => '', p_offset => null);
select is(pg_temp.pop('paused', 'x'), 'p1001:old', 'a seek ends a pause');
select pg_temp.push('retry', 'p1001', '{new}');
select is(pg_temp.pop('retry', 'x'), 'p1001:new', 'a push passes a waiting retry');
select pg_temp.push('window', 'p1001', array(select generate_series(1, 99)::text));
select is(pg_temp.pop('window', 'x', 1), 'p1001:old', 'a push fills a window');
select pg_temp.configure('window', '{"windowBuffer": 0}'), pg_temp.configure('delayed', '{"delayedProcessing": 0}');
select matches(pg_temp.pop(q, 'x'), ':old$', q || ': a shorter option applies at once')
from unnest('{window,delayed}'::text[]) as q;
select is(count(*), 70::bigint, kind || ': time ends the holds')
from kinds, queen.queues q, queen.log_pop_pending_v2(array[q.id], null, 'g', now() + interval '1 day')
where q.name = kind || '2' group by kind;

-- As the clear of a large queue begins.
select pg_temp.hold('cleared', 'leased');
update queen.log_partitions set last_write_at = now() + interval '1 day' where id = pg_temp.pid('cleared', 'p1001');
select pg_temp.pop('cleared', 'x');
update queen.queues set cleared_before = queen.log_epoch_begin_v1() where name = 'cleared';
select pg_temp.push('cleared', 'p1001', '{new}');
select is(pg_temp.pop('cleared', 'x'), 'p1001:new', 'a clear ends a hold');

-- A pop shelves the cursors while a change ends the hold of p1001. Whichever begins first commits last, if it can.
create temp table races as
select c.*, pop_first, c.kind || '-' || pop_first as queue
from unnest('{t,f}'::boolean[]) as pop_first, (values
    ('leased', $$select pg_temp.ack(%L, 'w', 'old:retry', 'g', 'p1001')$$),
    ('retry', $$select pg_temp.push(%L, 'p1001', '{new}')$$),
    ('window', $$select pg_temp.configure(%L, '{"windowBuffer": 0}')::text$$)) as c (kind, sql);
select pg_temp.hold(queue, kind) from races \g /dev/null
create function pg_temp.race(r races) returns text language plpgsql as $$
declare
    c_pop constant text := format($q$select pg_temp.pop(%L, 'x', 99, 99)$q$, r.queue);
    c_change constant text := format(r.sql, r.queue);
begin
    perform pg_temp.do('a', 'begin'), pg_temp.on('a', case when r.pop_first then c_pop else c_change end);
    perform pg_temp.send('b', case when r.pop_first then c_change else c_pop end);
    assert pg_temp.blocked('b') = r.pop_first, 'the change waits for the pop, but no pop waits';
    perform pg_temp.do('a', 'commit'), pg_temp.fetch('b');
    return pg_temp.on('b', c_pop);
end $$;
select matches(pg_temp.race(r), 'p1001:', r.queue || ': a race strands nothing') from races r;

select * from finish();
