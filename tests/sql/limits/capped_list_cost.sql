-- Every worker polls the queues with a maxConcurrency several times a second. That poll reads no other queue.
\ir ../helpers.psql
select no_plan();

create function pg_temp.rows_read() returns bigint language sql as $$
    select seq_tup_read + idx_tup_fetch from pg_stat_xact_user_tables where relid = 'queen.queues'::regclass $$;

create function pg_temp.poll_among(p_queues int) returns bigint language plpgsql as $$
declare
    v_before bigint;
begin
    insert into queen.queues (name) select 'plain' || n from generate_series(1, p_queues) as n on conflict do nothing;
    analyze queen.queues;
    v_before := pg_temp.rows_read();
    perform from queen.queues_capped_v1(0);
    return pg_temp.rows_read() - v_before;
end $$;

select pg_temp.configure('capped', '{"maxConcurrency": 2}') \g /dev/null
select is(pg_temp.poll_among(1000), 1::bigint, 'the poll reads one row among 1,000 other queues');
select is(pg_temp.poll_among(5000), 1::bigint, 'and among 5,000');

select digest, name from queen.queues_capped_v1(0) \gset
select is(:'name'::text, 'capped', 'it names the queue with the limit');
select is(count(*), 0::bigint, 'and sends nothing to a worker that knows the list') from queen.queues_capped_v1(:digest);

select finish();
