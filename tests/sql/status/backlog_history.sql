-- The backlog of past minutes in overview_activity_v1.
begin;
\ir ../helpers.psql
select no_plan();

create temp table past (minute timestamptz primary key);
-- Measures, and files the result under the minute p_ago before the transaction's.
create function pg_temp.measure(p_ago int) returns void language plpgsql as $$
declare
    c_minute constant timestamptz := date_trunc('minute', now()) - make_interval(mins => p_ago);
begin
    perform queen.queue_metrics_rollup_v1(0);
    update queen.backlog_minutes set minute = c_minute where minute >= date_trunc('minute', now());
    update queen.backlog_changes set minute = c_minute where minute >= date_trunc('minute', now());
end $$;
-- pending/processing of the minutes 9 to 2
create function pg_temp.history(p_queue text default '') returns text language sql as $$
    select string_agg(coalesce((m ->> 'pending') || '/' || (m ->> 'processing'), '-'), ' ' order by place)
    from json_array_elements(queen.overview_activity_v1(8, p_queue)::json -> 'minutes') with ordinality as t (m, place) $$;

select is(pg_temp.history(), '- - - - - - - -', 'nothing was measured');
select pg_temp.push('still', 'p', '{a,b,c,d,e}'), pg_temp.measure(30);
select pg_temp.push('busy', 'p', '{a,b,c}'), pg_temp.measure(8);
select pg_temp.pop('busy', 'w', 2), pg_temp.measure(7);
select pg_temp.ack('busy', 'w', 'a:completed b:completed'), pg_temp.measure(6);
select pg_temp.measure(4);
select pg_temp.push('busy', 'p', '{d,e,f}'), pg_temp.measure(3);
select (queen.queue_clear_v2('busy', '', '', null, p_counts => true)).cleared, pg_temp.measure(2);
select pg_temp.push('busy', 'p', '{g}'), queen.queue_metrics_rollup_v1(0);
select pg_temp.push('busy', 'p', '{h}'), queen.queue_metrics_rollup_v1(0);

select is(pg_temp.history('busy'), '- 3/0 3/2 1/0 - 1/0 4/0 0/0', 'follows pushes, leases, acks and a clear');
select is(pg_temp.history('still'), '- 5/0 5/0 5/0 - 5/0 5/0 5/0', 'a backlog that stands still');
select is((select count(*) from queen.backlog_changes c join queen.queues q on q.id = c.queue_id where q.name = 'still'), 1::bigint, 'takes no further rows');
select is(pg_temp.history(), '- 8/0 8/2 6/0 - 6/0 9/0 5/0', 'all queues');
select is(queen.overview_activity_v1(0, 'busy')::jsonb - 'timestamp' - 'consumed',
          '{"queues":1,"partitions":1,"pushed":8,"pending":2,"processing":0,"deadLetters":0,"waitingPolls":0,"minutes":[]}', 'the live totals of one queue');
select is(queen.overview_activity_v1(0, 'none')::jsonb -> 'queues', '0', 'an unknown queue');

\set tenant 11111111-1111-1111-1111-111111111111
select set_config('queen.scope', :'tenant', true);
select is(pg_temp.history(), '- 0/0 0/0 0/0 - 0/0 0/0 0/0', 'another tenant sees none of it');
select set_config('queen.scope', queen.tenant_default_v1() || '["still"]', true);
select is(pg_temp.history(), pg_temp.history('still'), 'a queues claim');
select set_config('queen.scope', '', true);

select (queen.queue_delete_v2('busy', null, null, null, p_force => false)).existed;
select is(pg_temp.history(), pg_temp.history('still'), 'a deleted queue leaves the sum');
select pg_temp.push('busy', 'p', '{a}'), queen.queue_metrics_rollup_v1(0);
select is(pg_temp.history('busy'), '- 0/0 0/0 0/0 - 0/0 0/0 0/0', 'and a new one of its name does not inherit its history');

update queen.backlog_changes set minute = minute - interval '1 hour' where minute < now() - interval '20 minutes';
update queen.backlog_minutes set minute = minute - interval '1 hour' where minute < now() - interval '20 minutes';
select queen.queue_metrics_rollup_v1(0);
select is((select count(*) from (select minute from queen.backlog_changes union all select minute from queen.backlog_minutes) as t
           where minute < now() - interval '20 minutes'), 0::bigint, 'old rows are deleted');
select is(pg_temp.history('still'), '- 5/0 5/0 5/0 - 5/0 5/0 5/0', 'and are not needed');

create function pg_temp.rows_read(p_queue text) returns numeric language plpgsql as $$
declare
    c_count constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_before numeric;
    v_after numeric;
begin
    execute c_count into v_before;
    perform pg_temp.history(p_queue);
    execute c_count into v_after;
    return v_after - v_before;
end $$;
create temp table alone as select pg_temp.rows_read('busy') as rows;
insert into queen.queues (name) select 'other' || n from generate_series(1, 2000) as n;
insert into queen.queue_usage select id, 0, 0, 0, 0, now() from queen.queues where name like 'other%';
insert into queen.backlog_changes select q.id, m.minute, 1, 0 from queen.queues q, queen.backlog_minutes m where q.name like 'other%';
insert into queen.queue_metrics_minute select m.minute, q.id, 60, 1, 0, 1, 1 from queen.queues q, queen.backlog_minutes m where q.name like 'other%';
select cmp_ok(pg_temp.rows_read('busy'), '<', (select rows + 50 from alone), 'one queue reads no rows of the others');

-- The changes that a list of five minutes reads.
create function pg_temp.changes_read() returns bigint language plpgsql as $$
declare
    c_index constant regclass := 'queen.backlog_changes_pkey';
    c_before constant bigint := pg_stat_get_xact_tuples_returned(c_index);
begin
    perform queen.overview_activity_v1(5, p_queue => '');
    return pg_stat_get_xact_tuples_returned(c_index) - c_before;
end $$;
create temp table recent as select pg_temp.changes_read() as rows;
insert into queen.backlog_changes
select q.id, date_trunc('minute', now()) - make_interval(mins => n), 1, 0 from queen.queues q, generate_series(10, 19) as n;
select is(pg_temp.changes_read(), (select rows from recent where rows > 0), 'a short list reads no earlier changes');

select * from finish();
rollback;
