-- A job of any kind reads about as many buffers after many others, while a transaction stays open.
\ir ../sessions.psql
\ir ../flows.psql
select no_plan();
set synchronous_commit = off;
select pg_temp.job_queue('q', '{"jobHistory": true, "retryDelay": 0, "dedupWindowSeconds": 0}') \g /dev/null
select pg_temp.do('a', 'begin'), pg_temp.on('a', $$select queen.push('q', 'Default', '1'::text)$$) \g /dev/null

create temp table counted as select oid from pg_class where relnamespace = 'queen'::regnamespace;
create function pg_temp.blocks() returns numeric language sql as $$
    select sum(pg_stat_get_xact_blocks_fetched(oid)) from counted $$;

-- The steps of jobs.
create function pg_temp.store(p_id text default gen_random_uuid()) returns text language sql as $$
    select pg_temp.push('q', queen.job_partition_name_v1(), array[p_id]) $$;
create function pg_temp.timers(p_queue text, p_count int, p_at timestamptz default now()) returns void
language sql as $$
    insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob,
                                  created_at, updated_at)
    select p_queue, t.id, 'Default', now(), p_at, '', t.id, uuid_send(t.id), 'x,', now(), now()
    from (select gen_random_uuid() from generate_series(1, p_count)) as t (id) $$;
create function pg_temp.fire(p_limit int default 100) returns bigint language sql as $$
    select f.fired from queen.log_timers_fire_v2(p_limit, 1000) as f where f.queue is null $$;
create function pg_temp.claim(p_id uuid default gen_random_uuid()) returns text language sql as $$
    select from queen.job_keys_claim_v2('{q}', '{key}', array[pg_temp.hash(p_id::text)], '{t}', array[p_id], '{0}',
                                        p_patient => false);
    select p_id::text $$;
create function pg_temp.tick() returns void language sql as $$
    select from queen.schedules_next_v1(1000, false) as n, queen.schedules_due_v1(1, n.first_at, false) as d,
        queen.schedules_fire_v1(queen.segments_by_id_v1(null, '{1}', array[pg_temp.hash('t')]), '{x}', array[d.queue], array[d.key], array[d.version],
                                array[d.next_at], array[d.next_at + interval '1 s'], '{}') $$;
create function pg_temp.drain() returns void language sql as $$
    select from (select array_agg(id) from queen.outbox_read_v1(p_most_rows => 1000, p_most_bytes => 8 << 20)) as o (ids),
        queen.outbox_store_v1(queen.segments_by_name_v1('{q}', array[queen.job_partition_name_v1()], '{1}', array[pg_temp.hash('o')]),
                              '{x}', null, false, 0, o.ids, '{}', p_spread_to => null) $$;
create function pg_temp.work(p_status text default 'completed', p_most int default 1) returns void
language plpgsql as $$
declare c_lease constant text := gen_random_uuid();
begin
    perform from queen.log_pop_multi_v1('{q}', '{null}', '{g}', array[p_most], array[p_most], '{0}', array[c_lease],
                                        '{f}', '{all}', '{""}');
    perform from (select array_agg(j."offset"), array_agg(j.hash), array_agg(p_status)
                  from queen.jobs_leased_v1(c_lease) as j having count(*) = p_most) as l (offsets, hashes, statuses),
        queen.job_ack_v1(pg_temp.jobs('q'), 'g', c_lease, l.offsets, l.hashes, l.statuses, null, null);
    assert found, 'the jobs have arrived';
end $$;
alter function pg_temp.work set enable_seqscan = off set enable_bitmapscan = off;
insert into queen.schedules (queue, key, every_seconds, partition, payload, next_at)
values ('q', 'k', 1, 'Default', '1', '2020-01-01');

create temp table kinds (kind text, steps text[]);
insert into kinds values
    ('a plain job with history', array['pg_temp.store()', 'pg_temp.work()']),
    ('a retried job', array['pg_temp.store()', $$pg_temp.work('failed')$$, 'pg_temp.work()']),
    ('a delayed job', array[$$pg_temp.add('q', '', 1, 1, null)$$, 'pg_temp.fire()', 'pg_temp.work()']),
    ('a unique job', array['pg_temp.store(pg_temp.claim())', 'pg_temp.claim()', 'pg_temp.work()']),
    ('the claim of a busy key', array['pg_temp.claim()']),
    ('a scheduled job', array['pg_temp.tick()', 'pg_temp.work()']),
    ('a job from SQL', array[$$queen.push('q', 'Default', '1'::text)$$, 'pg_temp.drain()', 'pg_temp.work()']),
    ('a turn of queues', array[$$pg_temp.timers('r', 4), pg_temp.timers('s', 4)$$, 'pg_temp.fire(4)',
                               'pg_temp.fire(4)', 'pg_temp.fire()']),
    ('a scrape', array['queen.metrics_prometheus_v1()']);

create temp table costs (age text, kind text, blocks numeric);
create procedure pg_temp.measure(p_age text, p_kind text, p_steps text[]) language plpgsql as $$
declare
    v_step text;
    v_blocks numeric;
begin
    for i in 1 .. 5 loop
        v_blocks := 0;
        foreach v_step in array p_steps loop
            v_blocks := v_blocks - pg_temp.blocks();
            execute 'select ' || v_step;
            v_blocks := v_blocks + pg_temp.blocks();
            commit;
        end loop;
        insert into costs values (p_age, p_kind, v_blocks);
    end loop;
end $$;

-- Passes jobs in batches, through the outbox and through timers that are held at first.
create procedure pg_temp.pass(p_jobs int, p_ticks int) language plpgsql as $$
begin
    for i in 1 .. p_jobs / 500 loop
        perform queen.push('q', 'Default', '1'::text) from generate_series(1, 500);
        perform pg_temp.timers('q', 500, 'infinity');
        commit;
        delete from queen.outbox;
        update queen.log_timers set visible_at = now();
        commit;
        perform pg_temp.timers('q', 100, now() + interval '1 hour');
        delete from queen.log_timers where visible_at > now(); -- cancelled
        perform pg_temp.fire(500), pg_temp.work(p_most => 500);
    end loop;
    for i in 1 .. p_ticks loop
        perform pg_temp.tick(), pg_temp.claim();
        commit;
        perform pg_temp.work(p_most => 100) where i % 100 = 0;
    end loop;
end $$;

call pg_temp.pass(500, 0);
select format('call pg_temp.measure(%L, %L, %L)', 'young', kind, steps) from kinds \gexec
call pg_temp.pass(pg_temp.sized(3000, 30000), pg_temp.sized(800, 2000));
select format('call pg_temp.measure(%L, %L, %L)', 'old', kind, steps) from kinds \gexec
analyze queen.log_timers, queen.schedules, queen.job_keys, queen.outbox, queen.log_jobs;
select format('call pg_temp.measure(%L, %L, %L)', 'old, with statistics', kind, steps) from kinds \gexec

-- Timers that are all due at the same moment
select pg_temp.timers('r', 2000) \g /dev/null
call pg_temp.measure('young', 'a batch of a burst', '{pg_temp.fire(10)}');
select pg_temp.fire(1800) \g /dev/null
call pg_temp.measure('old', 'a batch of a burst', '{pg_temp.fire(10)}');
select isnt_empty('table queen.log_timers', 'the burst has lasted');

-- The median leaves out the scan from the beginning, which comes once a minute.
with medians as (select age, kind, percentile_disc(0.5) within group (order by blocks) as n from costs group by 1, 2)
select ok(o.n <= 2 * y.n, format('%s: %s buffers, and %s when the snapshot is %s', kind, y.n, o.n, o.age))
from medians y join medians o using (kind) where y.age = 'young' and o.age <> 'young' order by kind, o.age;

select * from finish();
