-- The backlog measurement: its figures and both of its bounds.
begin;
create extension if not exists pgtap;
select no_plan();
\ir ../helpers.psql

delete from queen.queues;
-- Each queue has one partition. Its first message is `hours` old and the others are new.
create temp table given as
select gen_random_uuid() as id, v.* from (values ('deep', 50, 1), ('middle', 20, 2), ('old', 2, 9)) as v (name, messages, hours);
insert into queen.queues (id, name) select id, name from given;
select queen.log_provision_v1(array_agg(name), array_agg('p'::text)) from given;
update queen.log_partitions p set last_offset = messages - 1, last_created_at = now() from given g where p.queue_id = g.id;
insert into queen.log_segments (partition_id, base_offset, end_offset, created_at, blob)
select pg_temp.pid(name), 0, 0, now() - make_interval(hours => hours), ''::bytea from given
union all
select pg_temp.pid(name), 1, messages - 1, now(), '' from given;

create function pg_temp.backlog(p_series int, p_probes int) returns text language sql as $$
    select string_agg(concat_ws(' ', g.name, e ->> 1, e ->> 2, (e ->> 3)::int / 3600 || 'h'), ', ' order by g.name, e ->> 1)
    from jsonb_array_elements(queen.metrics_backlog_v1(p_series, p_probes) -> 'series') as e
    join given g on g.id = (e ->> 0)::uuid $$;

select is(pg_temp.backlog(9, 9), 'deep 50 1h, middle 20 2h, old 2 9h', 'queues without a group have a backlog');
select is(pg_temp.backlog(2, 9), 'deep 50 1h, old 2 9h', 'the deepest and the oldest are kept');
select is(queen.metrics_backlog_v1(2, 9) - 'series', '{"total": 72, "omitted": 1}', 'the total includes omitted queues');
select is(pg_temp.backlog(9, 1), 'deep 50 1h, middle 20 0h, old 2 0h', 'beyond the probes, counts stay exact and ages are lower bounds');

select (queen.group_seek_v2(g, 'deep', null, true, null, p_ids => '', p_offset => null)).cursors from unnest('{done,slow}'::text[]) as g;
update queen.log_consumers set committed = 9 where consumer_group = 'slow';
select is(pg_temp.backlog(9, 9), 'deep done 0 0h, deep slow 40 0h, deep 40 0h, middle 20 2h, old 2 9h', 'a queue follows its slowest group');

select pg_temp.hurry(), pg_temp.upkeep();
update queen.log_partitions set oldest_live_at = now();
select is(pg_temp.listed('old'), 'none', 'a partition without groups rests');
select is(pg_temp.backlog(9, 9), 'deep done 0 0h, deep slow 40 0h, deep 40 0h, middle 20 2h, old 2 9h', 'and still has its backlog');

select is(queen.prometheus_queue_v1('11111111-1111-1111-1111-111111111111/orders' || repeat(' ', 476)),
          'queue="orders",tenant="11111111-1111-1111-1111-111111111111"', 'a tenant has a label of its own');

select * from finish();
rollback;
