-- The queues take turns in the step of flows, and a key's concurrency adds no cost.
\ir ../helpers.psql
\ir ../flows.psql
select no_plan();
select pg_temp.sized(400, 5000) as many \gset

-- The rounds until a key has no held job.
create function pg_temp.rounds_for(p_key text) returns int language plpgsql as $$
begin
    for i in 1 .. 100 loop
        perform pg_temp.round();
        if pg_temp.states(p_key) not like '%held%' then
            return i;
        end if;
    end loop;
    return null;
end $$;
-- Ends the first job of each of three keys in turn: the rounds until its place is filled.
create function pg_temp.refills(p_key text) returns int[] language plpgsql as $$
declare v_rounds int[];
begin
    for k in 1 .. 3 loop
        delete from queen.log_jobs j using queen.flow_jobs f
        where f.key = p_key || k and j.partition_id = f.partition_id and j."offset" = f."offset";
        v_rounds := v_rounds || pg_temp.rounds_for(p_key || k);
    end loop;
    return v_rounds;
end $$;
create function pg_temp.occupy(p_queue text, p_key text, p_keys int default 3) returns void language plpgsql as $$
begin
    perform pg_temp.add(p_queue, p_key, p_keys, 2, '{"concurrency": 1}'), pg_temp.start(p_queue);
end $$;

\o /dev/null
select pg_temp.job_queue(q) from unnest('{long,other,wide,flood}'::text[]) as q;
select pg_temp.occupy('other', 'a'), pg_temp.occupy('other', 'b');
select pg_temp.occupy('long', 'long', :many);
select pg_temp.occupy('long', 'c');
\o
select is(pg_temp.refills('a'), '{1,1,1}', 'a free place is filled in one round, beside long jobs of another queue');
select is(pg_temp.refills('c'), '{1,1,1}', 'and beside the older ones of its own queue');

\o /dev/null
update queen.log_jobs set leased_at = null where partition_id = pg_temp.jobs('long');
select queen.flow_offsets_settle_v1(pg_temp.jobs('long')), pg_temp.rounds();
update queen.log_jobs set due_at = now() where partition_id = pg_temp.jobs('long');
update queen.flow_jobs set check_at = now() where check_at > now();
\o
select is(pg_temp.refills('b'), '{1,1,1}', 'and beside retries that have just become due');
select queen.flow_jobs_clear_v1('long', null), pg_temp.complete('long') \g /dev/null
select queen.flow_offsets_settle_v1(pg_temp.jobs('long')), pg_temp.rounds() \g /dev/null

select pg_temp.occupy('other', 'g', 1) \g /dev/null
insert into queen.flow_changes (key) select 'burst' from generate_series(1, 10001);
delete from queen.log_jobs j using queen.flow_jobs f
where f.key = 'g1' and j.partition_id = f.partition_id and j."offset" = f."offset";
select is(pg_temp.rounds_for('g1'), 1, 'and beside more changes than a round counts');
select pg_temp.rounds() \g /dev/null

select pg_temp.add('flood', 'flood', 3 * :many, 1, '{"concurrency": 1}') \g /dev/null
select pg_temp.round() from generate_series(5000, 3 * :many, 5000) \g /dev/null
select pg_temp.add('other', 'd', 1, 1, '{"concurrency": 1}') \g /dev/null
select is(pg_temp.round(), 'flood other', 'many keys that are due together let the key of another queue through');
select pg_temp.add('flood', 'e', 1, 1, '{"concurrency": 1}') \g /dev/null
select is(pg_temp.rounds_for('e1'), 1, 'and a later key of their own queue');
call pg_temp.committed_rounds();
select is(queen.job_held_v1('flood', null), 0::bigint, 'all of them get their turn');

-- The rows that a round reads to fill one place of a full key.
create temp table costs (cools boolean, places int, rows_read numeric);
create procedure pg_temp.measure(p_places int, p_cools boolean) language plpgsql as $$
declare c_key constant text := concat('wide', p_places, p_cools);
begin
    perform pg_temp.add('wide', c_key, 1, p_places - 1,
                        jsonb_build_object('concurrency', p_places, 'cooldownSeconds', 3600 * p_cools::int));
    perform pg_temp.start('wide');
    if p_cools then
        perform pg_temp.complete('wide'), queen.flow_offsets_settle_v1(pg_temp.jobs('wide'));
    end if;
    perform pg_temp.add('wide', c_key, 1, 3, jsonb_build_object('concurrency', p_places)), pg_temp.start('wide');
    commit;
    perform pg_temp.round();
    commit;
    perform pg_temp.complete('wide', p.last_offset::int), queen.flow_offsets_settle_v1(p.id, array[p.last_offset])
    from queen.log_partition_v1(pg_temp.jobs('wide')) as p;
    insert into costs values (p_cools, p_places, -pg_temp.flow_rows_read());
    assert pg_temp.round() = 'wide';
    update costs set rows_read = rows_read + pg_temp.flow_rows_read() where (cools, places) = (p_cools, p_places);
end $$;
create function pg_temp.flow_rows_read() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(indexrelid)) from pg_index
    where indrelid = 'queen.flow_jobs'::regclass $$;
call pg_temp.measure(120, true);
call pg_temp.measure(:many, true);
select pg_temp.occupy('wide', 'f') \g /dev/null
call pg_temp.measure(120, false);
call pg_temp.measure(:many, false);
select cmp_ok(l.rows_read, '<=', s.rows_read + :many / 3,
              format('a release reads %s rows beside %s %s jobs of its key, and %s beside %s', s.rows_read, s.places,
                     case when s.cools then 'cooling' else 'running' end, l.rows_read, l.places))
from costs s join costs l on l.cools = s.cools and l.places > s.places;
select is(pg_temp.refills('f'), '{1,1,1}', 'a key with many places does not delay an older job in its queue');

\o /dev/null
select pg_temp.job_queue('q' || n), pg_temp.add('q' || n, 'q' || n || '-', 1, 2, '{"concurrency": 1}')
from generate_series(1, 55) as n;
select pg_temp.rounds();
select pg_temp.pop('q' || n, 'w') from generate_series(1, 55) as n;
update queen.log_jobs set leased_at = leased_at - interval '1 minute' where leased_at > now() - interval '1 minute';
select pg_temp.rounds();
select pg_temp.complete('q' || n) from generate_series(1, 55) as n;
select pg_temp.rounds();
\o
select is((select count(*) from queen.flow_jobs where queue like 'q%' and state = 'held'), 0::bigint,
          'more queues than a round serves all get their turn');
select is_empty('select * from pg_temp.miscounted()', 'every key''s counts agree with its jobs');
select * from finish();
