-- Jobs that come back without an attempt: those of a pop that nobody received, and the roll-up.
\ir ../helpers.psql
select no_plan();

\o /dev/null
select pg_temp.configure('q', '{"profile": "jobs"}');
select pg_temp.push('q', queen.job_partition_name_v1(), '{a,b,c,d}');
select pg_temp.pid('q', queen.job_partition_name_v1()) as jobs \gset
select pg_temp.pop('q', lease, 1) from unnest('{first,second}'::text[]) as lease;
select queen.log_pop_return_v1('{}', 'g', lease) from unnest('{second,first}'::text[]) as lease;
\o
select is(array(select pg_temp.pop('q', 'again' || n, 1) from generate_series(1, 3) as n),
          '{Default:a,Default:b,Default:c}', 'the jobs of returned pops keep the push order');

\o /dev/null
select queen.job_ack_v1(:'jobs', 'g', 'again1', '{0}', '{null}', '{retry}', null, null, p_unstarted => '{t}');
select queen.log_pop_return_v1('{}', 'g', 'again2');
select queen.job_cancel_v1(g, :'jobs', '{0,1,3}', p_state => null) from queen.log_groups g;
\o
select is(queen.jobs_cancelled_between_v1(q.id, '-infinity', clock_timestamp()), 2::bigint,
          'the roll-up does not take them for completed jobs after a cancel')
from queen.queues q;

select finish();
