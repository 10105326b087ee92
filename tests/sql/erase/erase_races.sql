-- What overlaps the drop of an erase either precedes it and is erased, or follows it and is refused.
\ir ../sessions.psql
select no_plan();

create function pg_temp.drop_sql(p_partition text) returns text language sql as $$
    select format($f$select coalesce(queen.erase_drop_v1(id, %L)::text, 'busy') from queen.queues where name = 'q'$f$, p_partition) $$;
create function pg_temp.trace_sql(p_partition text) returns text language sql as $$
    select format($f$select 'stored' from queen.trace_add_v1(gen_random_uuid(), %L, 'm', 'g', 'info', '1', null, '{}')$f$,
                  pg_temp.pid('q', p_partition)) $$;
-- Runs the statement in session b while the drop in session a has not committed. Returns its result or error.
create function pg_temp.behind_drop(p_partition text, p_sql text) returns text language plpgsql as $$
begin
    perform pg_temp.do('a', 'begin'), pg_temp.on('a', pg_temp.drop_sql(p_partition));
    perform pg_temp.send('b', p_sql), pg_temp.blocked('b');
    perform pg_temp.do('a', 'commit');
    return pg_temp.fetch('b');
end $$;

select pg_temp.push_each('q', '{trace,cycle,letter,busy}', 'm'), queen.streams_register_v2('query', 'q', null, 'h', false) \g /dev/null
select pg_temp.pop('q', 'w', p_partition => 'letter'), pg_temp.ack('q', 'w', 'm:dlq', p_partition => 'letter') \g /dev/null

select matches(pg_temp.behind_drop('trace', pg_temp.trace_sql('trace')), 'was erased', 'a trace is refused');
select is(pg_temp.behind_drop('cycle', format(
              $$select coalesce(error, 'stored') from queen.streams_cycle_v1(queen.segments_by_name_v1(
                    '{}', '{}', '{}', '{}'), '{}', gen_random_uuid(), false, 0, %L, %L, 'g', '{upsert}', '{k}', '{1}', '{null}', null, null, null, null)$$,
              (select id from queen.stream_queries), pg_temp.pid('q', 'cycle'))),
          'partition not found', 'a stream cycle without an ack is refused');
select is(pg_temp.behind_drop('letter', $$select pg_temp.file('q', 'w', 0, p_partition => 'letter')$$),
          'consumer not found', 'a dead letter that an ack has handed over is not filed');

select pg_temp.do('b', 'begin'), pg_temp.on('b', pg_temp.trace_sql('busy')) \g /dev/null
select is(pg_temp.on('a', pg_temp.drop_sql('busy')), 'busy', 'the drop gives way to a call that holds the partition');
select pg_temp.do('b', 'commit');
select is(pg_temp.on('a', pg_temp.drop_sql('busy')), '1', 'and succeeds afterwards');

select * from finish();
