-- A claim for several jobs: job_pop_one_v2 against its authority, job_pop_v2.
\ir ../helpers.psql
select no_plan();

-- The group "short" may use job_pop_one_v2.
create function pg_temp.claim(p_queue text, p_group text, p_width int, p_most_bytes int default 1000000)
returns text language sql as $$
    select string_agg(concat_ws(' ', claim, partition_id, batch_end, lease_seconds, attempt, base_offset, start_idx, take, blob), ', ')
    from queen.log_pop_multi_v1(array[p_queue], '{null}', array[p_group], array[p_width], array[p_width], '{600}', '{w}', '{f}',
                                '{all}', '{""}', p_most_bytes => p_most_bytes, p_one_job => p_group = 'short') $$;
create function pg_temp.add(p_queue text, p_prefix text, p_count int) returns text language sql as $$
    select pg_temp.push(p_queue, queen.job_partition_name_v1(), array(select p_prefix || '.' || generate_series(1, p_count))) $$;
create function pg_temp.open(p_group text) returns setof queen.log_jobs language sql as $$
    select j.* from queen.log_jobs j join queen.log_groups g on g.id = j.group_id where g.consumer_group = p_group $$;
create function pg_temp.state(p_id uuid, p_group text) returns text language sql as $$
    select (c.committed, c.total_consumed,
            array(select (j."offset", j.attempts, j.renews, j.alone, j.worker_id, j.hash, j.created_at, j.due_at - j.leased_at)::text
                  from pg_temp.open(p_group) as j order by j."offset"))::text
    from queen.log_cursor_v1(p_id, p_group) as c $$;
create function pg_temp.upto(p_most int) returns int language sql as $$ select 1 + floor(random() * p_most)::int $$;

create function pg_temp.compare(p_rounds int) returns void language plpgsql as $$
declare
    v_id uuid;
    v_width int;
    v_bytes int;
    v_failing int;
    v_short text;
    v_general text;
begin
    perform setseed(0.3), pg_temp.configure('q', '{"profile": "jobs", "retryDelay": 0}'), pg_temp.add('q', '0', 1);
    v_id := pg_temp.pid('q', queen.job_partition_name_v1());
    for i in 1 .. p_rounds loop
        perform pg_temp.configure('q', '{"maxConcurrency": 4}') where i = p_rounds * 2 / 3;
        perform pg_temp.add('q', i || '.' || n, pg_temp.upto(2)) from generate_series(2, pg_temp.upto(4)) as n;
        if random() < 0.1 then -- as a cancelled job
            insert into queen.log_jobs (group_id, partition_id, "offset", due_at)
            select g.id, v_id, c.committed + 2, 'infinity'
            from queen.log_groups g, queen.log_cursor_v1(v_id, g.consumer_group) as c
            where c.committed + 2 <= (select last_offset from queen.log_partition_v1(v_id))
            on conflict do nothing;
        end if;
        v_width := 1 + pg_temp.upto(7);
        v_bytes := case when random() < 0.25 then pg_temp.upto(900) else 1000000 end;
        v_short := pg_temp.claim('q', 'short', v_width, v_bytes);
        v_general := pg_temp.claim('q', 'general', v_width, v_bytes);
        assert v_short = v_general, format('round %s: %s, not %s', i, v_short, v_general);
        assert pg_temp.state(v_id, 'short') = pg_temp.state(v_id, 'general'), 'the rows differ in round ' || i;

        continue when random() < 0.3;
        v_failing := pg_temp.upto(20);
        perform from unnest('{short,general}'::text[]) as g, pg_temp.open(g) as j,
            lateral (select case when j."offset" % 20 = v_failing then 'failed' else 'completed' end as status
                     where j.leased_at is not null offset 0) as a,
            queen.job_ack_v1(v_id, g, 'w', array[j."offset"], array[j.hash], array[a.status], null, null);
    end loop;
end $$;
select lives_ok('select pg_temp.compare(pg_temp.sized(90, 600))', 'random claims get the same jobs and leave the same rows');

begin;
select pg_temp.configure('few', '{"profile": "jobs"}'), pg_temp.add('few', 'a', 1), pg_temp.claim('few', 'short', 1) \g /dev/null
select pg_temp.add('few', 'b', 2), pg_temp.add('few', 'c', 1) \g /dev/null
set local track_functions = 'all';
select pg_temp.claim('few', 'short', 10) \g /dev/null
select is((select committed from queen.log_cursor_v1(pg_temp.pid('few', queen.job_partition_name_v1()), 'short')), 3::bigint,
          'a claim takes the jobs of two pushes');
select is((select string_agg(funcname, ' ') from pg_stat_xact_user_functions where funcname ~ '^job_pop'), 'job_pop_one_v2',
          'without the authority');
commit;

select * from finish();
