-- job_pop_one_v2 against its authority, job_pop_v2, and what pops and acks of jobs cost.
\ir ../sessions.psql
select no_plan();

-- What claims of one job each are given, without the times.
create function pg_temp.claim(p_queue text, p_group text, p_claims int, p_short boolean, p_most_bytes int default 1000000,
                              p_lease text default 'w')
returns text language sql as $$
    select string_agg(concat_ws(' ', claim, partition_id, partition, batch_end, lease_seconds, attempt, base_offset, start_idx, take,
                                blobs[cardinality(blobs)], last_error), ', ' order by claim) filter (where take >= 0)
    from (select array[p_claims]) as a (n), lateral (
         select *, array_agg(blob) filter (where blob is not null) over (rows unbounded preceding) as blobs from
         queen.log_pop_multi_v1(array_fill(p_queue, a.n), array_fill(null::text, a.n), array_fill(p_group, a.n), array_fill(1, a.n),
                                array_fill(1, a.n), array_fill(600, a.n), array_fill(p_lease, a.n), array_fill(false, a.n),
                                array_fill('all'::text, a.n), array_fill(''::text, a.n), p_most_bytes => p_most_bytes, p_one_job => p_short)) as r $$;
create function pg_temp.add(p_queue text, p_prefix text, p_count int) returns text language sql as $$
    select pg_temp.push(p_queue, queen.job_partition_name_v1(), array(select p_prefix || '.' || n from generate_series(1, p_count) as n)) $$;
create function pg_temp.open(p_queue text, p_group text) returns setof queen.log_jobs language sql as $$
    select j.* from queen.log_jobs j join queen.log_groups g on g.id = j.group_id
    where g.consumer_group = p_group and j.partition_id = pg_temp.pid(p_queue, queen.job_partition_name_v1()) $$;

create function pg_temp.compare(p_rounds int) returns void language plpgsql as $$
declare
    c_groups constant text[] := '{short,general}';
    v_id uuid;
    v_claims int;
    v_bytes int;
    v_status text;
    v_every int;
    v_short text;
    v_general text;
begin
    perform setseed(0.4), pg_temp.configure('q', '{"profile": "jobs", "retryDelay": 0}'), pg_temp.add('q', '0', 1);
    v_id := pg_temp.pid('q', queen.job_partition_name_v1());
    for i in 1 .. p_rounds loop
        perform pg_temp.configure('q', jsonb_build_object('paused', random() < 0.05, 'delayedProcessing', (random() < 0.05)::int * 900));
        perform pg_temp.add('q', i::text, 1 + floor(random() * 4)::int) where random() < 0.7;
        if random() < 0.1 then -- as a cancelled job
            insert into queen.log_jobs (group_id, partition_id, "offset", due_at)
            select g.id, v_id, c.committed + 2, 'infinity' from queen.log_groups g, queen.log_cursor_v1(v_id, g.consumer_group) as c
            where c.committed + 2 <= (select last_offset from queen.log_partition_v1(v_id)) on conflict do nothing;
        end if;
        v_claims := 1 + floor(random() * 4);
        v_bytes := case when random() < 0.1 then 100 else 1000000 end;
        v_short := pg_temp.claim('q', 'short', v_claims, true, v_bytes);
        v_general := pg_temp.claim('q', 'general', v_claims, false, v_bytes);
        assert v_short is not distinct from v_general, format('round %s: %s, not %s', i, v_short, v_general);
        assert (select count(distinct (c.committed, c.total_consumed, array(
                    select (j."offset", j.attempts, j.failures, j.expiries, j.renews, j.alone, j.worker_id, j.hash, j.due_at - j.leased_at)::text
                    from pg_temp.open('q', g) as j order by j."offset")))
                from unnest(c_groups) as g, queen.log_cursor_v1(v_id, g) as c) = 1, 'the rows differ in round ' || i;
        v_status := case when random() < 0.4 then 'failed' else 'completed' end;
        v_every := 1 + floor(random() * 2);
        perform from unnest(c_groups) as g,
            lateral (select array_agg(j."offset") as offsets, array_agg(j.hash) as hashes, array_agg(case when j.failures < 2 then v_status else 'completed' end) as statuses
                     from pg_temp.open('q', g) as j where j.leased_at is not null and j."offset" % v_every = 0 having count(*) > 0) as a,
            queen.job_ack_v1(v_id, g, 'w', a.offsets, a.hashes, a.statuses, null, null);
    end loop;
end $$;
select lives_ok('select pg_temp.compare(pg_temp.sized(50, 100))', 'random claims get the same jobs and leave the same rows');

begin;
select pg_temp.configure('plain', '{"profile": "jobs", "retryDelay": 0}'), pg_temp.add('plain', 'a', 5), pg_temp.claim('plain', 'g', 1, false) \g /dev/null
select queen.job_ack_v1(partition_id, 'g', 'w', array["offset"], array[hash], '{failed}', null, null) from pg_temp.open('plain', 'g') \g /dev/null
set local track_functions = 'all';
select pg_temp.claim('plain', 'g', 3, true) \g /dev/null
select is(pg_temp.rows($$select "offset", attempts from pg_temp.open('plain', 'g') order by 1$$), '(0,2) (1,1) (2,1)', 'a retry and two new jobs');
select is((select string_agg(funcname, ' ') from pg_stat_xact_user_functions where funcname ~ '^job_pop'), 'job_pop_one_v2', 'do not need the authority');
rollback;

select pg_temp.configure('sized', '{"profile": "jobs"}'), pg_temp.add('sized', 'a', 200) \g /dev/null
select pg_temp.pop('sized', 'sized' || n, 0, 2) from generate_series(1, 100) as n \g /dev/null
select is((select (committed, cardinality(job_leases))::text from queen.log_cursor_v1(pg_temp.pid('sized', queen.job_partition_name_v1()), 'g')),
          '(199,64)', 'a cursor remembers only its last leases, also if the client sets their width');

-- Costs with few jobs, and with many that are stored, run or have finished under an open snapshot.
select pg_temp.do('a', 'begin isolation level repeatable read'), pg_temp.on('a', 'select 1::text');
create function pg_temp.reads() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace $$;
-- In order; $1 is the partition, $2 the first of four new jobs, and $3 a new lease id.
create temp table calls (place serial, what text, sql text);
insert into calls (what, sql) values
    ('a pop of one job', $$select pg_temp.claim('c', 'g', 1, true, p_lease => $3) ~ 'Default'$$),
    ('its nack', $$select outcome is not null from queen.job_ack_v1($1, 'g', $3, array[$2], '{null}', '{failed}', null, null)$$),
    ('a pop of the retry', $$select pg_temp.claim('c', 'g', 1, true, p_lease => $3) ~ 'Default \d+ 600 2 '$$),
    ('its completion', $$select ordinal = 1 from queen.job_complete_v1('{1}', array[$1], '{g}', array[$3], '{""}', array[$2], '{null}')$$),
    ('a pop of a batch', $$select pg_temp.pop('c', $3, 3, 3) ~ 'Default'$$),
    ('its renewal', $$select renewed = 3 from queen.log_renew_lease_v2($3, 600, array[$1])$$),
    ('its ack', $$select count(*) = 3 from queen.job_ack_v1($1, 'g', $3, array[$2 + 1, $2 + 2, $2 + 3], '{null,null,null}',
                                                           '{completed,completed,completed}', null, null)$$),
    ('an empty pop', $$select pg_temp.claim('c', 'g', 1, true) is null$$);
create temp table costs (many boolean, what text, reads numeric);
create procedure pg_temp.rounds(p_many boolean) language plpgsql as $$
declare
    c_id constant uuid := pg_temp.pid('c', queen.job_partition_name_v1());
    v_call record;
    v_first bigint;
    v_before numeric;
    v_done boolean;
begin
    for n in 1 .. 30 loop
        v_first := split_part(pg_temp.add('c', p_many || '' || n, 4), ' ', 2);
        for v_call in select * from calls order by place loop
            v_before := pg_temp.reads();
            execute v_call.sql into v_done using c_id, v_first, 'w' || v_first;
            assert v_done, v_call.what;
            insert into costs values (p_many, v_call.what, pg_temp.reads() - v_before);
            commit;
        end loop;
    end loop;
end $$;
create procedure pg_temp.churn() language plpgsql as $$
begin
    for n in 1 .. 200 loop
        perform pg_temp.add('c', 'old' || n, 20), pg_temp.pop('c', 'old' || n, 20, 20, p_lease => 3600);
        if n % 2 = 0 then
            perform queen.job_lease_end_v1('old' || n, 'completed');
        end if;
        commit;
    end loop;
end $$;
select pg_temp.configure('c', '{"profile": "jobs", "retryDelay": 0, "dedupWindowSeconds": 0}'), pg_temp.add('c', 'x', 1), pg_temp.pop('c', 'w', p_auto => true);
call pg_temp.rounds(false);
call pg_temp.churn();
call pg_temp.rounds(true);
select cmp_ok(avg(reads) filter (where many), '<=', 1.5 * avg(reads) filter (where not many) + 10,
              what || ' reads as much beside 2,000 running and 2,000 finished jobs')
from costs group by what;

-- A vacuum that finds the table empty makes every way of reading it look free, and the primary key is the flatter index.
select pg_temp.do('a', 'rollback');
select pg_temp.configure('idle' || n, '{"profile": "jobs"}'), pg_temp.pop('idle' || n, 'w') from generate_series(1, 300) as n \g /dev/null
select pg_temp.configure('due', '{"profile": "jobs"}'), pg_temp.add('due', 'a', 1), pg_temp.claim('due', 'g', 1, true) \g /dev/null
create temp table due as select * from pg_temp.open('due', 'g');
delete from queen.log_jobs;
vacuum queen.log_jobs;
select pg_temp.add('due', 'b' || n, 1000) from generate_series(1, 20) as n \g /dev/null
insert into queen.log_jobs (group_id, partition_id, "offset", due_at, attempts, failures)
select group_id, partition_id, n, now() - n * interval '1 ms', 1, 1 from due, generate_series(1, 20000) as n;
update queen.log_consumers c set committed = 20000, jobs_floor = now() - interval '1 hour' from due where c.partition_id = due.partition_id;
create function pg_temp.cost(p_call text) returns numeric language plpgsql as $$
declare
    c_before constant numeric := pg_temp.reads();
    v_done boolean;
begin
    execute 'select ' || p_call || ' from due' into v_done;
    assert v_done, p_call;
    return pg_temp.reads() - c_before;
end $$;
discard plans;
select cmp_ok(pg_temp.cost(call), '<', 200::numeric, what || ' reads neither the 20,000 due retries nor the 300 other queues')
from (values ('a pop of one job', $$pg_temp.claim('due', 'g', 1, true) ~ 'Default'$$),
             ('a general pop', $$pg_temp.claim('due', 'g', 1, false) ~ 'Default'$$),
             ('the look of a waiting poll', $$queen.job_claimable_at_v1(partition_id, 'g', now()) < now()$$),
             ('the look of the sweep', $$queen.jobs_are_due_v1(group_id, partition_id, '-infinity', 'infinity')$$)) as c (what, call);

select * from finish();
