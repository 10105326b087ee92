-- A repeat of a delayed push reads only its own timer, whatever the table held when the statements were planned.
\ir ../helpers.psql
select no_plan();

create function pg_temp.delay(p_count int) returns void language sql as $$
    select count(*)
    from generate_series(1, p_count) as n,
         queen.log_timers_apply_v1('{push}', '{q}', array[n::text], '{p}', '{3600000000}', array[n::text::bytea],
                                   array[gen_random_uuid()], array[pg_temp.hash(n::text)], '{x}', null) $$;
create function pg_temp.rows_read() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relname like 'log_timers%' $$;

-- The rows that a repeat with a delay and one without read among so many timers, on average.
create function pg_temp.reads(p_count int) returns numeric language plpgsql as $$
declare
    v_before numeric;
begin
    perform pg_temp.delay(p_count);
    v_before := pg_temp.rows_read();
    perform pg_temp.delay(p_count);
    assert (select count(*) = p_count
            from generate_series(1, p_count) as n, queen.log_timers_waiting_v1('q', 'p', pg_temp.hash(n::text)));
    return (pg_temp.rows_read() - v_before) / p_count;
end $$;

select 'truncate queen.log_timers', format('do $$ begin perform pg_temp.delay(%s); end $$', timers), upkeep,
       format('select cmp_ok(pg_temp.reads(n), %L, 4.0, n || %L) from unnest(array[10, 100]) as n',
              '<=', format(' timers, planned with %s after %s', timers, upkeep))
from unnest('{0,1,20}'::int[]) as timers,
     unnest('{discard plans,vacuum queen.log_timers,vacuum analyze queen.log_timers}'::text[]) as upkeep \gexec

-- The rows that a push and its repeat read, on average, if so many partitions wait for the same id.
create function pg_temp.shared_reads(p_count int) returns numeric language plpgsql as $$
declare
    v_before numeric := pg_temp.rows_read();
begin
    for attempt in 1 .. 2 loop
        assert (select bool_and(status = (array['scheduled', 'duplicate'])[attempt])
                from generate_series(1, p_count) as n,
                     queen.log_timers_apply_v1('{push}', array['shared' || p_count], '{id}', array[n::text], '{3600000000}',
                                               '{id}', array[gen_random_uuid()], array[pg_temp.hash('id')], '{x}', null));
    end loop;
    return (pg_temp.rows_read() - v_before) / p_count;
end $$;
select cmp_ok(pg_temp.shared_reads(n), '<=', 8.0, n || ' partitions with one id') from unnest(array[20, 200]) as n;

select * from finish();
