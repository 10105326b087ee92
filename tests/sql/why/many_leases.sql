-- why on a queue with more live leases than it judges.
begin;
\ir ../helpers.psql
select no_plan();
set local jit = off;

select pg_temp.push_wide('q', 700), pg_temp.pop('q', 'w0', 1, 1, p_lease => 900) \g /dev/null
select pg_temp.upkeep() \g /dev/null
select pg_temp.pop('q', 'w' || n, 1, 1, p_lease => 900) from generate_series(1, 699) as n \g /dev/null
select pg_temp.age('q', 'p1700', '1 minute') \g /dev/null

create function pg_temp.why(p_path text[]) returns text language sql as $$
    select entry::json #>> p_path
    from queen.why_queue_v1('q', '', '', 1, 0, false, true, '') limit 1 $$;

select is(
    array[pg_temp.why('{findings,0,busyConsumers}'), pg_temp.why('{findings,0,partitions}')],
    '{700,700}', 'the finding counts all leases');
select is(
    array(
        select cause ->> 'cause' || ' ' || (cause ->> 'total')
        from json_array_elements(pg_temp.why('{causes}')::json) as cause),
    '{leased 400,leased/first 300}', 'but only 300 are judged');

update queen.log_consumers set attempt_count = 2;
select is(pg_temp.why('{findings}'), '[]', 'the others are not busy if all of those are silent');

select * from finish();
rollback;
