-- What a heartbeat reads to find due definitions does not grow with the other workers.
\ir ../helpers.psql
select no_plan();

create function pg_temp.start(p_id text) returns void language plpgsql as $$
declare
    c_queues constant text[] := array(select 'q' || n from generate_series(1, 10) as n);
begin
    perform queen.definitions_apply_v1(c_queues, array_fill(text '{}', '{10}'), '{}', p_id,
                                       p_uptime_ms => 1000 - (select count(*) from queen.workers));
    perform queen.worker_beat_v2(p_id, 'node', 'h', 'working', 1, 1, 0, c_queues,
                                 array_fill(text 'g', '{10}'), '{}', '', '{}');
    update queen.workers set started_at = now() - interval '1 hour' where id = p_id;
end $$;

create function pg_temp.rows_read() returns bigint language plpgsql as $$
declare
    c_count constant text := 'select sum(seq_tup_read + idx_tup_fetch) from pg_stat_xact_user_tables';
    v_before bigint;
    v_after bigint;
begin
    perform queen.definitions_due_v1('first');
    execute c_count into v_before;
    assert queen.definitions_due_v1('first') = '[]';
    execute c_count into v_after;
    return v_after - v_before;
end $$;

select pg_temp.start('first'), pg_temp.start('second') \g /dev/null
select pg_temp.rows_read() as few \gset
select cmp_ok(:few, '<=', 25, 'it reads two rows for each queue');
select pg_temp.start('w' || n) from generate_series(1, 20) as n \g /dev/null
select is(pg_temp.rows_read(), :few::bigint, 'and no more beside 20 further workers');

update queen.defining_workers set sent_at = now() - interval '2 days';
update queen.workers set seen_at = now() - interval '2 days' where id <> 'first';
select queen.workers_purge_v1() \g /dev/null
select is(count(*), 1::bigint, 'the rows of forgotten workers are deleted') from queen.defining_workers;
select is(json_array_length(queen.definitions_due_v1('first')::json), 10, 'and their queues pass on');

select finish();
