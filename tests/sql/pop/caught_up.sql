-- The short statements of consumers that keep up, against the general ones.
\ir ../helpers.psql
select no_plan();

-- A push that offers its segment to an autopilot poll of the group. Returns what was leased, or NULL.
create function pg_temp.push_lease(p_queue text, p_partition text, p_ids text[], p_group text, p_jobs int default 1,
    out served text, out retry_after_ms int) language sql as $$
    select pg_temp.served(l.blob, l.start_idx, l.take), l.retry_after_ms
    from queen.log_push_lease_v1(queen.segments_by_id_v1(array[pg_temp.pid(p_queue, p_partition)], array[cardinality(p_ids)],
        array[(select string_agg(pg_temp.hash(i), '') from unnest(p_ids) as i)]), array[array_to_string(p_ids, ',')::bytea], null, array[p_group], '{1000}', '{600}', '{w}', '{batch}', array[p_jobs]) as l $$;
create function pg_temp.search(p_queue text, p_group text, p_short boolean default false,
    out served text, out retry_after_ms int) language sql as $$
    select string_agg(pg_temp.served(blob, start_idx, take), ','), max(retry_after_ms)
    from queen.log_pop_multi_v1(array[p_queue], '{null}', array[p_group], '{0}', '{0}', '{600}', '{w}', '{f}', '{all}', '{""}',
                                p_most_bytes => 1000000, p_one_job => p_short) $$;
create function pg_temp.named(p_group text) returns text language sql as $$
    select string_agg(pg_temp.served(blob, start_idx, take), ',' order by base_offset)
    from queen.log_pop_batch_v1('{1}', array[pg_temp.pid('q')], array[p_group], '{1000}', '{600}', '{w}', '{f}', '{q}', p_chosen => '{batch}') $$;

-- Returns how many pushes have leased.
create function pg_temp.compare_batches(p_rounds int) returns int language plpgsql as $$
declare
    c_groups constant text[] := '{pushed,named,searched}';
    v_served text;
    v_leased int := 0;
    v_fate float8;
begin
    perform setseed(0.2), pg_temp.configure('q', '{"retryLimit": 1000, "retryDelay": 0}'), pg_temp.push('q', 'p', '{first}');
    perform pg_temp.pop('q', 'w', p_group => g, p_auto => true) from unnest(c_groups) as g;
    for i in 1 .. p_rounds loop
        select served into v_served
        from pg_temp.push_lease('q', 'p', array(select i || '.' || n from generate_series(0, floor(random() * 4)::int) as n), 'pushed');
        v_leased := v_leased + (v_served is not null)::int;
        v_served := coalesce(v_served, pg_temp.named('pushed'));
        while v_served is not null loop
            assert v_served = pg_temp.named('named') and v_served = (pg_temp.search('q', 'searched')).served, 'the batches differ in round ' || i;
            assert (select count(distinct (c.batch_end, c.attempt_count, c.lease_expires_at - c.lease_acquired_at, (c.sizing).head,
                                           (c.sizing).renew_at - (c.sizing).leased_at, (c.sizing).alone_upto, (c.sizing).batch_limit))
                    from unnest(c_groups) as g, queen.log_cursor_v1(pg_temp.pid('q'), g) as c) = 1, 'the leases differ in round ' || i;
            v_fate := random();
            perform case when v_fate < 0.1 then pg_temp.expire('q', g)::text
                         else pg_temp.ack('q', 'w', trim(replace(v_served || ',', ',', case when v_fate < 0.3 then ':failed ' else ':completed ' end)), g) end
            from unnest(c_groups) as g;
            v_served := pg_temp.named('pushed');
        end loop;
    end loop;
    return v_leased;
end $$;
select cmp_ok(pg_temp.compare_batches(pg_temp.sized(40, 200)), '>', 10, 'a push and a named claim lease what autopilot''s search does');

\set jobs '''__QUEEN_JOBS__'''
select pg_temp.configure('j', '{"profile": "jobs"}'), pg_temp.push('j', :jobs, '{first}') \g /dev/null
select pg_temp.pop('j', 'w', p_group => g, p_auto => true) from unnest('{pushed,short,general,streams.s}'::text[]) as g \g /dev/null
select is(pg_temp.push_lease('j', :jobs, '{a}', 'pushed')::text, '(a,1000)', 'a push leases its job, and no other is due for a second');
begin;
set local track_functions = 'all';
select is(pg_temp.search('j', 'short', true)::text, '(a,1000)', 'the short claim says the same');
select is((select string_agg(funcname, ' ') from pg_stat_xact_user_functions where funcname ~ '^job_pop'), 'job_pop_one_v2', 'by itself');
commit;
select is(pg_temp.search('j', 'general')::text, '(a,1000)', 'and so does the general one');
select is((select (count(*), count(distinct (j."offset", j.due_at - j.leased_at, j.attempts, j.renews, j.alone, j.hash, c.committed, c.total_consumed,
                                             c.jobs_floor - j.leased_at, c.job_leases = array[row(j.leased_at, 1, 1, false)::queen.job_lease])))::text
           from queen.log_jobs j join queen.log_groups g on g.id = j.group_id, queen.log_cursor_v1(j.partition_id, g.consumer_group) as c),
          '(3,1)', 'all three leave the same row and cursor');

select is(pg_temp.push_lease('j', :jobs, '{b,c}', 'pushed')::text, '(b,0)', 'a push of two jobs says that one is left');
select is(pg_temp.search('j', 'short', true)::text || pg_temp.search('j', 'general'), '(b,0)(b,0)', 'as the claims do');
select pg_temp.search('j', g) from unnest('{pushed,short,general}'::text[]) as g \g /dev/null
update queen.log_jobs set due_at = clock_timestamp() where "offset" in (1, 2);
select is(pg_temp.search('j', 'short', true)::text || pg_temp.search('j', 'general'), '(a,0)(a,0)', 'a second due row is ready');
select is(pg_temp.search('j', 'short', true)::text || pg_temp.search('j', 'general'), '(b,1000)(b,1000)', 'until it is leased');
select is((pg_temp.push_lease('j', :jobs, '{d}', 'pushed')).served, null, 'a push overtakes no due row');
select is((select w.ms from queen.log_jobs j, queen.job_wait_ms_v1(j.group_id, j.partition_id, j.due_at, j.due_at - interval '250 ms', 0) as w limit 1),
          250, 'a row that is due within a second is announced');
select pg_temp.search('j', 'short') \g /dev/null
select is((pg_temp.push_lease('j', :jobs, '{e,f}', 'short', 10)).served, null, 'a poll for several jobs claims them itself');
select pg_temp.pop('j', 'w', 100, 100, 'short') \g /dev/null
select is((pg_temp.push_lease('j', :jobs, '{g}', 'short', null)).served, null, 'a poll that asks for no job gets none from a push');
select pg_temp.pop('j', 'w', p_group => 'streams.s', p_auto => true) \g /dev/null
select is((pg_temp.push_lease('j', :jobs, '{h}', 'streams.s')).served, null, 'nor does a group that reads in order');
select is(pg_temp.rows($$select cardinality(ready) from queen.log_pop_ready_v1('{j,j}', '{short,streams.s}', 10, null)$$),
          '(1) ()', 'the ready board does not serve that group');

-- A job queue is looked at every second only while a job is open, or after many pushes.
create function pg_temp.next_ms() returns int language sql as $$ select next_ms from queen.log_pop_ready_v1('{idle}', '{g}', 10, null) $$;
select pg_temp.configure('idle', '{"profile": "jobs"}'), pg_temp.push('idle', :jobs, '{a}'), pg_temp.pop('idle', 'w', p_lease => 600) \g /dev/null
select is(pg_temp.next_ms(), 1000, 'a running job may be nacked on any host');
delete from queen.log_jobs where partition_id = pg_temp.pid('idle', :jobs);
select is(pg_temp.next_ms(), null, 'nothing is pending once it is completed');
select pg_temp.push('idle', :jobs, array(select 'b' || generate_series(1, 20))), pg_temp.pop('idle', 'w', 100, 100, p_auto => true) \g /dev/null
select pg_temp.age('idle', :jobs, '-1 hour') \g /dev/null
select is(pg_temp.next_ms(), 1000, 'the entries of many finished jobs are not searched');
select pg_temp.age('idle', :jobs, '2 hours') \g /dev/null
select is(pg_temp.next_ms(), null, 'until the pushes are some seconds old');

-- A host that knows only the first message of a partition.
select pg_temp.push('gap', 'p', '{a}') \g /dev/null
select last_created_at as known_at from queen.log_partition_v1(pg_temp.pid('gap')) \gset
select pg_temp.push('gap', 'p', '{b}'), pg_temp.push('gap', 'p', '{c}') \g /dev/null
create function pg_temp.told(p_id text, p_at timestamptz, p_tell int, p_from bigint default 0) returns bytea language sql as $$
    select coalesce(told, '') from queen.log_allocate_v1(pg_temp.with_vouch(queen.segments_by_id_v1(array[pg_temp.pid('gap')], '{1}', array[pg_temp.hash(p_id)]),
                                                         array[p_from], '{0}', array[p_at], array[now()]), array[p_id::bytea], null, p_tell) $$;
select is(pg_temp.told('c', :'known_at', 10), null, 'a duplicate among the unknown messages is not stored');
select is(pg_temp.told('d', :'known_at', 1), null, 'nor is anything if they are too many');
select is(pg_temp.told('d', now(), 10), null, 'or if the log is another one');
select is(pg_temp.told('d', :'known_at', 10, 1), null, 'or if older ones in the window are unknown too');
select is(pg_temp.told('d', :'known_at', 10), pg_temp.hash('b') || pg_temp.hash('c'), 'otherwise it is, and the host learns their hashes');

select * from finish();
