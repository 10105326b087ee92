-- The list of workers is bounded in size and age, and keeps to the caller's scope.
\ir ../helpers.psql
select no_plan();

create function pg_temp.beat(p_id text, p_queues text[], p_state text default 'working') returns void language sql as $$
    select queen.worker_beat_v2(p_id, 'test', 'h', p_state, 1, 1, 1, p_queues, p_queues, '{}', '', '{}') $$;
create function pg_temp.listed() returns text language sql as $$
    select string_agg(concat_ws(' ', w ->> 'id', w ->> 'state', w ->> 'queues'), '; ' order by w ->> 'id')
    from json_array_elements(queen.workers_list_v1('', 10, 0)::json -> 'workers') as w $$;
create function pg_temp.pass(p_time interval) returns void language sql as $$
    update queen.workers set seen_at = seen_at - p_time;
    select queen.queue_metrics_rollup_v1(0) $$;

select pg_temp.beat('v', '{a}'), pg_temp.beat('v', '{b,a}'), pg_temp.beat('w', '{b}') \g /dev/null
select set_config('queen.scope', queen.tenant_default_v1() || '["a"]', false) \g /dev/null
select pg_temp.beat('v', '{a}', 'stopped') \g /dev/null
select is(pg_temp.listed(), 'v working ["a"]', 'a confined caller sees only its queues, and cannot stop others');
select set_config('queen.scope', '', false), pg_temp.pass('23 hours') \g /dev/null
select is(pg_temp.listed(), 'v lost ["b", "a"]; w lost ["b"]', 'a lost worker stays');
select is(count(*), 2::bigint, 'a stopped one goes') from queen.workers;
select pg_temp.pass('2 hours') \g /dev/null
select is(count(*), 0::bigint, 'nothing is left after a day') from queen.worker_queues;

insert into queen.workers
select int4send(n), queen.tenant_default_v1(), n, 'test', 'h', 1, 1, 0, '{}', 'working', now(),
       now() - n * interval '1 s', null, sha256(convert_to(queen.tenant_default_v1() || E'\n', 'UTF8'))
from generate_series(1, 5000) as n;
select pg_temp.beat('0', '{a}') \g /dev/null
select is(array[min(id::int), max(id::int)], '{0,4999}', 'the worker that was seen longest ago makes room')
from queen.workers;

begin;
select queen.worker_beat_v2('other', 'test', 'h', 'working', 1, 1, 1, '{a}', '{a}', '{}', 'bob', p_stuck => '{}') \g /dev/null
update queen.workers set seen_at = now() - interval '3 hours' where id = 'other';
select pg_temp.beat('next', '{a}') \g /dev/null
select count(*) as kept from queen.workers where id in ('other', 'next') \gset
rollback;
select is(:kept, 2, 'but not for the many workers of another token');

create function pg_temp.worker_reads() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relname ~ '^worker' $$;
begin;
select pg_temp.worker_reads() as before \gset
select queen.workers_list_v1('a', 10, 0)::json ->> 'total' as total \gset
select pg_temp.worker_reads() - :before as reads \gset
commit;
select is(:total, 1, 'the list of one queue has its worker');
select cmp_ok(:reads, '<=', 20, 'and reads none of the 5,000 others');

create function pg_temp.scrape_reads() returns numeric language plpgsql as $$
declare
    c_read constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class
                               where relname ~ '^(log_(consumers|work|segments|jobs)|workers)'$q$;
    v_before numeric;
    v_after numeric;
begin
    update queen.queues set created_at = now() - interval '1 hour';
    update queen.consumer_groups_metadata set created_at = now() - interval '1 hour';
    perform queen.queue_metrics_rollup_v1(0);
    execute c_read into v_before;
    perform queen.metrics_prometheus_v1();
    execute c_read into v_after;
    return v_after - v_before;
end $$;
\o /dev/null
select pg_temp.configure('q', '{"profile": "jobs"}');
select pg_temp.push('q', 'p' || n, '{a}') from generate_series(1, 60) as n;
select pg_temp.pop('q', 'lease');
select pg_temp.scrape_reads() as few \gset
select pg_temp.push('q', 'p' || n, '{a}') from generate_series(61, 600) as n;
\o
select cmp_ok(pg_temp.scrape_reads(), '<=', least(:few + 10, 500.0),
              'a scrape reads neither the backlog of a group that is at work, nor the workers of other queues');

select pg_temp.configure('long', '{"leaseTime": 7200}'), pg_temp.beat('long', '{long}') \g /dev/null
update queen.workers set seen_at = now() - interval '1 hour' where id = 'long';
select pg_temp.pass('10 minutes') \g /dev/null
select is(array[count(*), count(*) filter (where id in ('0', 'long'))], '{101,2}',
          'only the newest lost workers stay, and those whose leases may be live')
from queen.workers;

select finish();
