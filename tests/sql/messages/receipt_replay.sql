-- A replay reads only the receipts of its own jobs, and a step with two kinds of copies is atomic.
begin;
\ir ../helpers.psql
select no_plan();

select queen.log_provision_v1('{q}', '{p}') \g /dev/null
update queen.log_partitions set last_offset = 10000, log_start = 10000;
select pg_temp.pop('q', 'g') \g /dev/null
insert into queen.log_dlq (id, partition_id, consumer_group, "offset", payload, error)
select md5(n::text)::uuid, pg_temp.pid('q'), 'g', n, '1', 'x' from unnest('{1,9000}'::int[]) as n;

create function pg_temp.receipts_read(p_receipts int) returns numeric language plpgsql as $$
declare
    c_read constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class
                               where relname like 'job_receipts%'$q$;
    v_before numeric;
    v_after numeric;
begin
    insert into queen.job_receipts
    select (select pg_temp.pid('q')), n, now(), now(), '' from generate_series(1, p_receipts) as n
    on conflict do nothing;
    execute c_read into v_before;
    assert queen.dlq_keeps_id_v1(md5('1')::uuid);
    assert not queen.dlq_keeps_id_v1(md5('9000')::uuid);
    execute c_read into v_after;
    return v_after - v_before;
end $$;
select cmp_ok(pg_temp.receipts_read(size), '<=', 3::numeric, format('among %s receipts', size))
from unnest('{10,5000}'::int[]) as size;

-- Replays the first dead letter to its group, and the second to all groups.
create function pg_temp.step(p_first text, p_second text) returns boolean language sql as $$
    select queen.dlq_step_v1(queen.segments_by_id_v1(null, '{1,1}',
                             array[pg_temp.hash('a'), pg_temp.hash('b')]), '{a,b}', ids, 1, ids, '{a,b}', array_fill(pg_temp.pid('q'), '{2}'))
    from (values (array[md5(p_first), md5(p_second)]::uuid[])) as v (ids) $$;

select throws_like($$select pg_temp.step('9000', '1')$$, '%has a receipt%');
select is(pg_temp.step('1', 'gone'), false, 'a dead letter of the step is gone');
select is((select count(*) from queen.log_dlq), 2::bigint, 'the other one stays');
select is(pg_temp.step('1', '9000'), true);
select is_empty('select from queen.log_dlq');

select * from finish();
rollback;
