-- Keys, locks and the outbox cost the same however many old row versions an open snapshot keeps,
-- and the means to that end neither duplicate a key nor skip a row.
\set ON_ERROR_STOP 1
\getenv url QUEEN_TEST_DATABASE_URL
set statement_timeout = '100s';
set synchronous_commit = off;
create extension if not exists dblink;
\ir ../helpers.psql
select no_plan();

select dblink_connect(n, :'url') from unnest('{snapshot,a,b}'::text[]) as n \g /dev/null
create function pg_temp.on(p_name text, p_sql text) returns text language sql as $$
    select string_agg(x, ' ') from dblink(p_name, p_sql) as t (x text) $$;
select dblink_exec('snapshot', 'begin isolation level repeatable read'), pg_temp.on('snapshot', 'select pg_current_xact_id()') \g /dev/null

create function kv(p_op text, p_key text, p_more jsonb default '{}') returns jsonb language sql as $$
    select (queen.kv_apply_v1(jsonb_build_array(jsonb_build_object('op', p_op, 'ns', 'n', 'key', p_key) || p_more),
                              array[case when p_op = 'put' then '0' end], null, false))[1]::jsonb $$;
create function incr(p_key text) returns jsonb language sql as $$ select kv('incr', p_key, '{"delta":1,"forever":true}') $$;
create function put_many(p_keys text[]) returns text[] language sql as $$
    select queen.kv_apply_v1(jsonb_agg(jsonb_build_object('op', 'put', 'ns', 'n', 'key', k, 'forever', true)), array_agg('7'::text), null, false)
    from unnest(p_keys) as k $$;
create function permit(p_op text, p_name text, p_token jsonb default null) returns jsonb language sql as $$
    select queen.locks_call_v2(jsonb_build_array(jsonb_build_object(
        'op', p_op, 'name', p_name, 'owner', 'me', 'limit', 1, 'ttlSeconds', 600, 'token', p_token)))::jsonb #> '{results,0}' $$;

create function pg_temp.blocks(p_table regclass) returns bigint language sql as $$
    select pg_stat_get_xact_blocks_fetched(p_table) + sum(pg_stat_get_xact_blocks_fetched(i.indexrelid))::bigint
    from pg_index i where i.indrelid = p_table $$;

-- Runs p_before and p_sql p_times, each time in a transaction. Returns the mean blocks of p_sql in the last 64 runs.
create procedure pg_temp.repeat(p_table regclass, p_before text, p_sql text, p_times int, inout blocks numeric default 0)
language plpgsql as $$
declare
    v_start bigint;
begin
    for i in 1 .. p_times loop
        execute p_before;
        commit;
        v_start := case when i > p_times - 64 then pg_temp.blocks(p_table) end;
        execute p_sql;
        if v_start is not null then
            blocks := blocks + (pg_temp.blocks(p_table) - v_start) / 64.0;
        end if;
        commit;
    end loop;
end $$;

-- Compares the cost after few runs with that after many.
create procedure pg_temp.flat(p_name text, p_table regclass, p_before text, p_sql text, inout result text default null)
language plpgsql as $$
declare
    v_few numeric := 0;
    v_many numeric := 0;
begin
    call pg_temp.repeat(p_table, p_before, p_sql, pg_temp.sized(128, 192), v_few);
    call pg_temp.repeat(p_table, p_before, p_sql, pg_temp.sized(384, 1920) - pg_temp.sized(128, 192), v_many);
    result := cmp_ok(v_many, '<=', 1.5 * v_few, p_name);
end $$;

-- Cost. The counter is planned without statistics, the rest with those of a table that has one row.
call pg_temp.flat('a counter', 'queen.kv', '', $$select incr('counter'), kv('get', 'counter')$$);
select is(kv('get', 'counter') -> 'value', to_jsonb(pg_temp.sized(384, 1920)), 'which counts across generations');
analyze queen.kv;
call pg_temp.flat('a lock', 'queen.kv', '', $$
    select permit('release', 'l', permit('renew', 'l', permit('acquire', 'l') -> 'token') -> 'token')$$);
call pg_temp.flat('a lock that is never renewed', 'queen.kv', '', $$select permit('release', 'm', permit('acquire', 'm') -> 'token')$$);
call pg_temp.flat('an acquire by the holder', 'queen.kv', '', $$select permit('acquire', 'held')$$);
select count(incr('flag')) from generate_series(1, 40) \g /dev/null
call pg_temp.flat('a busy key that is put and deleted', 'queen.kv', '', $$select kv('put', 'flag', '{"ttlSeconds":600}'), kv('delete', 'flag')$$);
call pg_temp.flat('many puts, and getMany', 'queen.kv', '', $$select put_many('{x,y}'), kv('getMany', null, '{"keys":["x","y"]}')$$);

-- A tombstone is no key.
select is(kv('get', 'flag') -> 'found', 'false', 'get finds no tombstone');
select is(kv('getMany', null, '{"keys":["flag"]}') -> 'missing', '["flag"]', 'nor does getMany');
select is((queen.kv_page_v1('n', 'flag', '', 10, 1000, false, true, now())).rows, '[]', 'nor a page with expired keys');
select is(pg_temp.rows('select * from queen.kv_namespaces_v1(10)'), '(n,3) (queen-locks,1)', 'nor the count of a namespace');
select is(permit('get', 'l') -> 'held', 'false', 'a released lock is free');
select put_many('{flag,x}') \g /dev/null
select is((select (value, deleted, expires_at, created_at = updated_at)::text from queen.kv where key = 'flag'), '(7,f,,t)', 'a put revives the key');
select kv('delete', 'flag') \g /dev/null
update queen.kv set expires_at = expires_at - interval '1 minute' where key = 'flag';
update queen.kv set expires_at = now() + interval '1 hour' where deleted and key <> 'flag'; -- they expire in a slow run
select matches(queen.metrics_prometheus_v1(), '(?n)^queen_kv_expired_not_pruned 0$', 'a tombstone is no expired key');
select is(queen.kv_sweep_v1(10), 1, 'a tombstone is swept after a minute');
select pg_temp.on('a', $$select count(kv('put', 'flag', '{"ttlSeconds":600}')) from generate_series(1, 40)$$) \g /dev/null
select is(kv('get', 'flag') -> 'found', 'true', 'the key can be put again');
call pg_temp.repeat('queen.kv', '', $$select kv('get', 'flag')$$, 64) \gset
select cmp_ok(:blocks::numeric, '<', 30::numeric, 'and is found before the versions that it had earlier');

-- A key stays unique. Session b waits while a creates or holds the key and moves it to another generation.
create function pg_temp.race(p_key text, p_sql text) returns text language plpgsql as $$
declare
    c_pid constant int := pg_temp.on('b', 'select pg_backend_pid()');
begin
    perform dblink_exec('a', 'begin'), pg_temp.on('a', format('select incr(%L)', p_key)), dblink_send_query('b', p_sql);
    while pg_blocking_pids(c_pid) = '{}' loop
        perform pg_sleep(0.01); -- the pace of the looks
    end loop;
    perform pg_temp.on('a', format('select count(incr(%L)) from generate_series(1, 39)', p_key)), dblink_exec('a', 'commit');
    perform from dblink_get_result('b') as t (x text);
    perform from dblink_get_result('b') as t (x text);
    return (select string_agg(k.value, ' ') from queen.kv k where k.key = p_key);
end $$;
select is(pg_temp.race('r1', $$select incr('r1')$$), '41', 'an increment of a new key');
select is(pg_temp.race('r1', $$select incr('r1')$$), '82', 'an increment of a busy key');
select is(pg_temp.race('r2', $$select put_many('{r0,r2}')$$), '7', 'many puts with a new key');
select is(pg_temp.race('r2', $$select put_many('{r0,r2}')$$), '7', 'many puts with a busy key');
select is(pg_temp.race('r3', $$select kv('check', 'r3', '{"expect":0}')$$), '40', 'a check');

-- The outbox
create function pg_temp.drain() returns text language plpgsql as $$
declare
    v_ids bigint[];
    v_payloads text;
begin
    select array_agg(o.id), string_agg(o.payload, ' ') into v_ids, v_payloads from queen.outbox_read_v1(p_most_rows => 1000, p_most_bytes => 8 << 20) as o;
    delete from queen.outbox o where o.id = any (v_ids);
    return v_payloads;
end $$;
call pg_temp.flat('a read of the outbox', 'queen.outbox', $$select queen.push('q', 'p', '1'::text)$$, 'select pg_temp.drain()');
analyze queen.outbox;
select count(queen.push('q', 'p', '1'::text)) from generate_series(1, 1001) \g /dev/null
select is(length(pg_temp.drain()), 1999, 'a read is bounded');
select is(pg_temp.drain(), '1', 'and the next one finds the rest');
call pg_temp.repeat('queen.outbox', $$select queen.push('q', 'p', '1'::text)$$, 'select pg_temp.drain()', 128) \gset
select cmp_ok(:blocks::numeric, '<', 40::numeric, 'a read with statistics');

select dblink_exec('a', 'begin; set constraints all immediate'), pg_temp.on('a', $$select queen.push('q', 'p', '1'::text)$$),
       pg_temp.on('b', $$select queen.push('q', 'p', '2'::text)$$) \g /dev/null
select is(pg_temp.drain(), '2', 'a row overtakes one whose commit is slow');
select is(pg_temp.drain(), null, 'which stays invisible');
select dblink_exec('a', 'commit'), pg_temp.on('a', $$select queen.push('q', 'p', '3'::text)$$) \g /dev/null
select is(pg_temp.drain(), '1 3', 'the slow row still comes before the next one of its sender');

insert into queen.outbox (message_id, queue, partition, transaction_id, payload, pushed_by) values (gen_random_uuid(), 'q', 'p', 't', '4', '3');
update queen.outbox set id = 1;
select set_config('queen.bookmark_outbox', array[null, pg_current_snapshot()::text, null, (now() - interval '61 s')::text]::text, false) \g /dev/null
select is(pg_temp.drain(), '4', 'a restored row is found when the memory of the session has expired');

-- A function in front of pg_catalog plays the standby.
create function public.pg_is_in_recovery() returns boolean language sql as 'select true';
select set_config('search_path', current_setting('search_path') || ', pg_catalog', false) \g /dev/null
set queen.bookmark_outbox = '';
select queen.outbox_first_id_v1() \g /dev/null
select is(current_setting('queen.bookmark_outbox'), '', 'a session on a standby remembers nothing');
drop function public.pg_is_in_recovery();

-- A page and the list of namespaces read every row in their range, so a used-up key must leave none.
select count(incr('job:' || i % 10)) from generate_series(1, 15) as i \g /dev/null
select count(kv('delete', 'job:' || i)) from generate_series(0, 9) as i \g /dev/null
select is((select count(*) from queen.kv where key like 'job:%'), 0::bigint, 'a key that was written once or twice leaves no tombstone');

select * from finish();
