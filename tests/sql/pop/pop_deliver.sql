-- log_pop_deliver_v2 costs its callers nothing, because PostgreSQL inlines it.
begin;
\ir ../helpers.psql
select plan(3);
set local track_functions = 'all';

select pg_temp.push('shop.q', 'p', '{a}') \g /dev/null
select is(pg_temp.pop('shop.q', 'w'), 'p:a', 'a pop of a queue');
select is((select take from queen.log_pop_discover_v1('shop', '', 'h', 10, 1, 0, 'w', false, 'all', '', p_conflate => null, p_width => null, p_most_bytes => null, p_cut_bytes => null, p_chosen => null, p_retry_width => 1, p_queues => null, p_skipped => null)), 1, 'a pop of a namespace');
select is((select string_agg(funcname || ' ' || calls, ', ') from pg_stat_xact_user_functions
           where funcname in ('log_pop_deliver_v2', 'log_pop_serve_v1')), 'log_pop_serve_v1 2', 'neither makes a call of it');

select * from finish();
rollback;
