-- A push that deals its jobs to several polls.
\ir ../helpers.psql
select no_plan();

-- Polls for so many jobs each. Returns what each got, and its retry_after_ms.
create function pg_temp.burst(p_queue text, p_ids text[], p_jobs int[], p_spare int default 0,
                              p_bytes int default 1000000, p_group text default 'g') returns text language sql as $$
    select string_agg(format('%s:%s/%s', l.call, pg_temp.served(l.blob, l.start_idx, l.take), l.retry_after_ms), ' ')
    from (select array[cardinality(p_jobs)] as n) as x, queen.log_push_lease_v1(queen.segments_by_id_v1(
        array[pg_temp.pid(p_queue, '__QUEEN_JOBS__')], array[cardinality(p_ids)],
        array[(select string_agg(pg_temp.hash(i), '') from unnest(p_ids) as i)]),
        array[array_to_string(p_ids, ',')::bytea], null, array_fill(p_group, n), p_jobs,
        array_fill(600, n), array(select 'w' || generate_subscripts(p_jobs, 1)), null, p_jobs,
        p_awaited => array_fill(1, n), p_spare => array_fill(p_spare, n), p_most_bytes => p_bytes) as l
    where l.call is not null $$;
create function pg_temp.make(p_queue text, p_options jsonb default '{}') returns void language plpgsql as $$
begin
    perform pg_temp.configure(p_queue, '{"profile": "jobs"}'::jsonb || p_options);
    perform pg_temp.push(p_queue, '__QUEEN_JOBS__', '{first}');
    perform pg_temp.pop(p_queue, 'w', p_group => g, p_auto => true) from unnest('{g,streams.s}'::text[]) as g;
end $$;

select pg_temp.make('j') \g /dev/null
select is(pg_temp.burst('j', '{a,b,c}', '{1,5}'), '1:a/0 2:b,c/1000', 'each poll gets as many jobs as it takes');
select is((select string_agg(concat_ws(':', worker_id, alone), ' ' order by "offset") from queen.log_jobs),
          'w1:t w2:f w2:f', 'under its own lease');
select is(pg_temp.burst('j', '{d,e}', '{1}'), '1:d/0', 'a job that is left is announced');
select is(pg_temp.burst('j', '{f}', '{2}'), '1:e/0 1:f/1000', 'and goes before those of the next push');

update queen.log_jobs set due_at = clock_timestamp() where "offset" in (1, 2);
select is(pg_temp.burst('j', '{g}', '{1}', 2), '1:g/0', 'due rows are left to spare polls');
select is(pg_temp.burst('j', '{h,i}', '{1,1}', 1), null, 'and are not overtaken if those are too few');
select is((select count(*) from queen.log_jobs j, queen.log_cursor_v1(j.partition_id, 'g') as c
           where j.due_at < c.jobs_floor), 0::bigint, 'the floor has not passed them');

select pg_temp.make('limited', '{"maxConcurrency": 2}') \g /dev/null
select is(pg_temp.burst('limited', '{a,b,c}', '{1,1,1}'), '1:a/0 2:b/0', 'a limit holds');
select is(pg_temp.burst('limited', '{d,e}', '{1,1}'), null, 'and counts these jobs');
update queen.log_jobs set due_at = clock_timestamp() where partition_id = pg_temp.pid('limited', '__QUEEN_JOBS__');
select is(pg_temp.burst('limited', '{f,g}', '{1,1}', 5), null, 'its places are left to due rows, even with spare polls');

select pg_temp.make('paced') \g /dev/null
select pg_temp.configure('paced', '{"profile": "jobs", "rateLimit": {"messages": 5, "perSeconds": 3600}}') \g /dev/null
select is(pg_temp.burst('paced', '{a,b,c}', '{1,2}'), '1:a/0 2:b,c/1000', 'jobs within a rate limit are dealt');
select is(pg_temp.burst('paced', '{d,e,f,g}', '{1,5}'), '1:d/0 2:e/0', 'the next push deals only what the rate leaves');
select is(pg_temp.burst('paced', '{h,i}', '{1,1}'), null, 'and then none');

-- No call has the number of its segment, and no two calls have the same group, lease or lease length.
select pg_temp.make('left'), pg_temp.make('right'), pg_temp.pop('right', 'w', p_group => 'h', p_auto => true),
       pg_temp.push('events', 'p', '{first}'), pg_temp.pop('events', 'w', p_group => 'e', p_auto => true) \g /dev/null
select is(string_agg(concat_ws(':', l.call, l.queue, l.lease_seconds, pg_temp.served(l.blob, l.start_idx, l.take)), ' '
                     order by l.call),
          '1:right:100:b 2:events:200:c,d 3:left:300:a', 'each call of a push to several queues gets its own segment')
from queen.log_push_lease_v1(queen.segments_by_id_v1(
    array[pg_temp.pid('left', '__QUEEN_JOBS__'), pg_temp.pid('right', '__QUEEN_JOBS__'), pg_temp.pid('events', 'p')],
    '{1,1,2}', array[pg_temp.hash('a'), pg_temp.hash('b'), pg_temp.hash('c') || pg_temp.hash('d')]), '{a,b,"c,d"}',
    null, p_groups => '{h,e,g}', p_budgets => '{1,2,1}', p_lease_seconds => '{100,200,300}',
    p_workers => '{x,y,z}', p_jobs => '{1,1,1}', p_awaited => '{2,3,1}', p_spare => '{0,0,0}') as l;
select is(array[(select worker_id from queen.log_jobs where partition_id = pg_temp.pid('right', '__QUEEN_JOBS__')),
                (select worker_id from queen.log_cursor_v1(pg_temp.pid('events', 'p'), 'e')),
                (select worker_id from queen.log_jobs where partition_id = pg_temp.pid('left', '__QUEEN_JOBS__'))],
          '{x,y,z}', 'under its own lease');
select is(array(select hash from queen.log_jobs where worker_id in ('x', 'z') order by worker_id),
          array[pg_temp.hash('b'), pg_temp.hash('a')], 'and each job has its own hash');

select pg_temp.make('other') \g /dev/null
select is(pg_temp.burst('other', '{a,b}', '{1,1}', p_bytes => 1), null, 'a large answer is left to a claim');
select is(pg_temp.burst('other', '{c,d}', '{1,1}', p_group => 'streams.s'), null, 'so is a group that reads in order');
select pg_temp.configure('other', '{"profile": "jobs", "paused": true}') \g /dev/null
select is(pg_temp.burst('other', '{e,f}', '{1,1}'), null, 'a paused queue deals nothing');

select * from finish();
