-- What a token's queues claim covers, and that a scan of the queues parses it once.
begin;
\ir ../helpers.psql
select no_plan();

select is(queen.claim_covers_v1(claim, queen.claim_prefixes_v1(claim), name), covers, format('%s and %s', claim, name))
from (values ('["a"]'::jsonb, 'a', true), ('["a"]', 'ab', false), ('["b", "a*"]', 'a', true), ('["a*"]', 'ab', true), ('["ab*"]', 'a', false),
             ('["*"]', 'a', true), ('[]', 'a', false), ('["a*b"]', 'axb', false), ('["a*b"]', 'a*b', true), ('["_%*"]', 'ab', false),
             (null, 'a', false)) as sample (claim, name, covers);

create function pg_temp.add_queues(p_from int, p_to int) returns void language sql as $$
    insert into queen.queues (name, namespace) select 'q' || n, 'shop' from generate_series(p_from, p_to) as n $$;
select pg_temp.add_queues(1, 20), set_config('queen.scope', queen.tenant_default_v1() || '["q1", "x*"]', true) \g /dev/null

-- PostgreSQL does not inline a function with a setting, so it counts the calls.
alter function queen.scope_queues_v1 set jit = off;
set local track_functions = 'all';
create function pg_temp.parses(p_call text) returns bigint language plpgsql as $$
declare
    c_before constant bigint := coalesce(pg_stat_get_xact_function_calls('queen.scope_queues_v1'::regproc), 0);
begin
    execute 'select * from ' || p_call;
    return pg_stat_get_xact_function_calls('queen.scope_queues_v1'::regproc) - c_before;
end $$;

create temp table small as
select call, pg_temp.parses(call)
from unnest(array[
    $$queen.queues_list_v2('', '', 10, 0, true)$$,
    $$queen.dlq_count_v1('', '', '', null, null, '', '')$$,
    $$queen.pop_labelled_queues_v1('shop', '', 'g', null)$$]) as call;
select pg_temp.add_queues(21, 200) \g /dev/null
select cmp_ok(pg_temp.parses(call), '<=', parses, call || ' beside ten times as many queues') from small;
select is(array(select name from queen.visible_queues_v1()), '{q1}');

select * from finish();
rollback;
