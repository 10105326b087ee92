-- Whether a reader is catching up, and the rows that it takes to tell.
begin;
\ir ../helpers.psql
select no_plan();
select pg_temp.hurry();
set local enable_seqscan = off;

create temp view touched as
select sum(pg_stat_get_xact_tuples_fetched(oid)) + sum(pg_stat_get_xact_tuples_returned(oid)) filter (where relkind = 'r') as rows
from pg_class where relnamespace = 'queen'::regnamespace and relkind in ('r', 'i');

-- A new reader of a source with so many partitions.
create function pg_temp.probe(p_partitions int, p_resting boolean, p_start text, out catching_up boolean, out cost bigint) language plpgsql as $$
declare
    c_source constant text := concat_ws(' ', p_partitions, p_resting, p_start);
    v_answer jsonb;
begin
    perform pg_temp.push_wide(c_source, p_partitions);
    if p_resting then
        perform pg_temp.upkeep();
    end if;
    v_answer := (queen.configure_v2(c_source || ' reader', jsonb_build_object('from', array[c_source], 'start', p_start), false, p_checked => true)).answer;
    -- All pushes of this test are later than the start of its transaction.
    update queen.consumer_groups_metadata set created_at = clock_timestamp();
    cost := (select rows from touched);
    catching_up := queen.configure_catching_up_v1(v_answer) -> 'catchingUp';
    cost := (select rows from touched) - cost;
end $$;

create temp table probes as
select format('start %s, %s partitions', start, case when resting then 'resting' else 'active' end) as what, start,
       small.catching_up as small, large.catching_up as large, large.cost - small.cost as growth
from unnest('{all,now}'::text[]) as start, unnest('{true,false}'::boolean[]) as resting,
     pg_temp.probe(100, resting, start) as small, pg_temp.probe(600, resting, start) as large;

select is(array[small, large], array[start = 'all', start = 'all'], what) from probes;
select cmp_ok(growth, '<=', 10::bigint, what || ': the cost does not follow their number') from probes;

-- The history is in partitions that the seeding has not reached.
select pg_temp.push_wide('unseeded', 600), pg_temp.upkeep(),
       queen.configure_v2('late', '{"from": ["unseeded"], "start": "all"}', false, p_checked => true) \g /dev/null
update queen.consumer_groups_metadata set created_at = clock_timestamp();
create temp view link as select link from queen.queue_sources link join queen.queues on queues.id = link.reader_id where queues.name = 'late';
delete from queen.log_work where group_id = (select (link).group_id from link);
select ok(queen.reader_is_catching_up_v1(link), 'an empty list does not end the history while the group is seeded') from link;

select * from finish();
rollback;
