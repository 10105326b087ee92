-- queen_queue_conflated_per_minute counts what conflating pops have passed over since the last measurement.
\ir ../helpers.psql
select no_plan();

create function pg_temp.conflate(p_worker text) returns bigint language sql as $$
    select count(*) from queen.log_pop_discover_v1('n', '', 'g', 10, 10, 60, p_worker, false, 'all', '',
                                                   p_conflate => true, p_width => 10, p_most_bytes => null, p_cut_bytes => null,
                                                   p_chosen => null, p_retry_width => 1, p_queues => null, p_skipped => null)
    where take > 0 $$;

-- The samples of a measurement half a minute after the last
create function pg_temp.measured() returns text language plpgsql as $$
begin
    update queen.stats set measured_at = clock_timestamp() - interval '30 s' where topic = 'lag';
    perform queen.queue_metrics_rollup_v1(0);
    return (select string_agg(line, '; ') from string_to_table(queen.metrics_prometheus_v1(), e'\n') as line
            where line like 'queen_queue_conflated%');
end $$;

select pg_temp.configure('q', '{"namespace": "n"}') \g /dev/null
select is(pg_temp.measured(), null, 'no sample without conflation');
select pg_temp.push('q', 'p', '{a,b,c}'), pg_temp.push('q', 'other', '{d,e}') \g /dev/null
select is(pg_temp.conflate('w1'), 2::bigint, 'the newest message of each partition is delivered');
select is(sum(messages), 3::numeric, 'the others are recorded') from queen.log_conflations;
select matches(pg_temp.measured(), '^queen_queue_conflated_per_minute\{queue="q"\} [1-6]$', 'and shown as a rate');
select pg_temp.expire('q') \g /dev/null
select is(pg_temp.conflate('w2'), 2::bigint, 'they are delivered again');
select is(pg_temp.measured(), null, 'which counts nothing');
select * from finish();
