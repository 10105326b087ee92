-- The list of blocks, its cost for a poll, and the hosts that a suspension waits for.
\ir ../helpers.psql
select no_plan();

\set tenant '7c9e6679-7425-40de-944b-e07fc1f90ae7'
create function pg_temp.digest() returns bigint language sql as $$
    select min(digest) from queen.blocks_list_v1(-1) $$;
create function pg_temp.rows_read(p_table text, p_query text) returns numeric
language plpgsql as $$
declare
    c_count constant text := 'select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class'
                             ' where relname like $1';
    v_before numeric;
    v_after numeric;
begin
    execute c_count into v_before using p_table || '%';
    execute p_query;
    execute c_count into v_after using p_table || '%';
    return v_after - v_before;
end $$;

select is(pg_temp.digest(), 0::bigint, 'the list of a new database has the digest 0');
select is_empty('select * from queen.blocks_list_v1(0)', 'and a worker that has none gets no row');

insert into queen.blocks (tenant, sub) select :'tenant', n from generate_series(1, 9999) as n;
select lives_ok(format('select queen.block_put_v1(%L, %L, 60, %3$L, %3$L)', :'tenant', 'a', ''));
select throws_like(format('select queen.block_put_v1(%L, %L, 0, %3$L, %3$L)', :'tenant', 'b', ''),
                   '%limit is 10000%');
set work_mem = '64kB';
set temp_file_limit = 0;
select set_config('queen.scope', :'tenant', false) \g /dev/null
select lives_ok($$ select queen.blocks_page_v1('', 20, 0) $$, 'a page keeps only its own rows');
reset queen.scope;
reset temp_file_limit;
reset work_mem;
select is(pg_temp.rows_read('blocks',
                            format('select * from queen.blocks_list_v1(%s)', pg_temp.digest())),
          0::numeric, 'a poll reads no block while the list is unchanged');
update queen.blocks set ends_at = now() where sub = 'a';
select lives_ok(format('select queen.block_put_v1(%L, %L, 0, %3$L, %3$L)', :'tenant', 'b', ''),
                'a block that has ended makes room');

-- A keeper that has stopped counts only with workers beside it, or pushes in its spool.
select queen.metrics_rollup_v1(host, 'run', '{requests}', '{1}',
                               '{spool_pending,database_connections}', gauges, defaults)
from (values ('{}'::jsonb), (null)) as report (defaults),
     (values ('clean', '{0,0}'::bigint[]), ('serving', '{0,8}'), ('spooled', '{2,0}'))
         as hosts (host, gauges)
order by defaults nulls last \g /dev/null
create function pg_temp.awaited(p_tenant uuid) returns text language sql as $$
    select string_agg(concat(host ->> 'host', ' ', host -> 'away'), ', ')
    from json_array_elements(queen.block_put_v1(p_tenant, '', 0, '', '')::json -> 'waitingFor')
        as host $$;
select is(pg_temp.awaited(:'tenant'), 'serving false, spooled true');
update queen.metrics_last set taken_at = taken_at - interval '4 minutes';
update queen.metrics_minute set minute = minute - interval '4 minutes';
select is(pg_temp.awaited(:'tenant'), 'serving true, spooled true', 'a silent host is away');
select queen.suspensions_confirm_v1('spooled', 'run', '{}') as ids \gset
select is(queen.suspensions_confirm_v1('spooled', 'run', :'ids'), null);
select is(pg_temp.awaited(:'tenant'), 'serving true', 'a repeat keeps the confirmations');
select ok(queen.block_delete_v1(:'tenant', ''));
select is(pg_temp.awaited(:'tenant'), 'serving true, spooled true');
select isnt(queen.suspensions_confirm_v1('spooled', 'run', :'ids'), null,
            'a late confirmation does not count for the next suspension');

-- A page of timers reads no more than itself, however many timers it and other tenants have.
create function pg_temp.page_reads(p_timers int) returns numeric language plpgsql as $$
begin
    insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn,
                                  message_id, hash, blob, created_at, updated_at)
    select name, n, 'p', now(), now(), '', gen_random_uuid(), '', '', now(), now()
    from generate_series(1, p_timers) as n,
         unnest(array['q', rpad('7c9e6679-7425-40de-944b-e07fc1f90ae7/q', 514)]) as name
    on conflict do nothing;
    return pg_temp.rows_read('log_timers', $q$ select * from queen.block_timers_v1('', '') $q$);
end $$;
select cmp_ok(pg_temp.page_reads(n), '<=', 1010::numeric, 'a page among ' || n || ' timers')
from unnest('{1500,15000}'::int[]) as n;
select results_eq($$ select queue collate "default", count(*) from queen.block_timers_v1('', '')
                     group by 1 $$,
                  $$ values ('q', 1000::bigint) $$, 'and has only its own tenant');

select * from finish();
