-- queen.once lets one of two transactions commit at every isolation level, and holds nothing that the broker needs.
\ir ../sessions.psql
select no_plan();
select pg_temp.configure('q', '{"profile": "jobs"}') \g /dev/null
select pg_temp.push('q', queen.job_partition_name_v1(), array(select 'j' || generate_series(0, 1999))) \g /dev/null

create function pg_temp.once(p_offset bigint, p_id text default 'j') returns text language sql as $$
    select format('select queen.once(%L, %s, ''g'', %L)',
                  pg_temp.pid('q', queen.job_partition_name_v1()), p_offset, p_id) $$;

-- What the second attempt gets, after it has waited for the end of the first.
create function pg_temp.race(p_level text, p_end text, p_offset bigint, out answer text) language plpgsql as $$
begin
    perform pg_temp.do(name, 'begin isolation level ' || p_level) from pids;
    assert pg_temp.on('a', pg_temp.once(p_offset)) = 't';
    assert pg_temp.on('c', pg_temp.once(p_offset + 100)) = 't';
    perform pg_temp.send('b', pg_temp.once(p_offset));
    assert pg_temp.blocked('b');
    perform pg_temp.do('a', p_end);
    answer := pg_temp.fetch('b');
    perform pg_temp.do('b', 'commit'), pg_temp.do('c', 'commit');
end $$;
select matches(pg_temp.race(level, ending, row_number() over ()), answer, level || ', ' || ending)
from (values ('read committed', 'commit', '^f$'), ('read committed', 'rollback', '^t$'),
             ('repeatable read', 'commit', 'could not serialize'), ('repeatable read', 'rollback', '^t$'),
             ('serializable', 'commit', 'could not serialize'), ('serializable', 'rollback', '^t$'))
    as c (level, ending, answer);

select is(pg_temp.on('a', pg_temp.once(1, 'other')), 't', 'a new job at the offset of one that a restore has lost');
select throws_ok(pg_temp.once(2000), 'P0002');
select throws_ok(pg_temp.once(0, null), '22023');

select pg_temp.do('a', 'begin'), pg_temp.on('a', pg_temp.once(0)) \g /dev/null
select is(array(select distinct c.relname::text from pg_locks l join pids using (pid), pg_class c
                where c.oid = l.relation and c.relkind = 'r'), '{job_receipts}', 'the only locked table');
select pg_temp.do('a', 'commit') \g /dev/null

-- With the settings of its caller, jobs_purge_v1.
create function pg_temp.rows_of_step(p_receipts int) returns numeric language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan as $$
declare
    c_read constant text := 'select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class'
                            ' where relnamespace = ''queen''::regnamespace';
    v_before numeric;
    v_after numeric;
begin
    truncate queen.job_receipts;
    insert into queen.job_receipts
    select pg_temp.pid('q', queen.job_partition_name_v1()), n, now() - interval '8 days', now() - interval '1 day', ''
    from generate_series(0, p_receipts - 1) as n;
    execute c_read into v_before;
    assert queen.job_receipts_purge_v1(50) = 50;
    execute c_read into v_after;
    return v_after - v_before;
end $$;
select cmp_ok(pg_temp.rows_of_step(size), '<=', 200::numeric, format('a step among %s receipts', size))
from unnest('{2000,50}'::int[]) as size;
select is(queen.job_receipts_purge_v1(50), 0::bigint, 'the next step passes those that must stay');
select * from finish();
