-- Timers that are due tomorrow cost a batch of due timers nothing, and a page of scheduled jobs reads only its own.
\ir ../helpers.psql
select no_plan();

create function pg_temp.add(p_queue text, p_count int, p_in interval) returns void language sql as $$
    insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob, created_at, updated_at)
    select p_queue, t.id, 'p', t.at, t.at, '', t.id, pg_temp.hash(t.id::text), 'x', now(), now()
    from generate_series(1, p_count) as n, lateral (select gen_random_uuid(), now() + p_in + n * interval '1 ms') as t (id, at) $$;
create function pg_temp.rows_read() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace and relname like 'log_timers%' $$;

-- The rows that each call reads while p_each more timers wait in each of 20 queues. Everything is rolled back.
create function pg_temp.reads(p_each int, p_statistics boolean, out batches numeric, out page numeric) language plpgsql as $$
declare v_group constant queen.log_groups := queen.job_group_v1((select id from queen.queues where name = 'q7'), 'g');
begin
    perform pg_temp.add('q' || n, p_each, '1 day') from generate_series(1, 20) as n;
    perform pg_temp.add('flood', 300, '-1 hour');
    if p_statistics then
        analyze queen.log_timers;
    end if;
    batches := pg_temp.rows_read();
    assert (select sum(f.fired) = 300 from generate_series(100, 105) as size, queen.log_timers_fire_v2(size, p_ahead_ms => null) as f where f.queue is null);
    batches := pg_temp.rows_read() - batches;
    page := pg_temp.rows_read();
    assert (select count(*) = 10 from queen.job_page_v1(v_group.queue_id, 'g', '{scheduled}', null, null, null, 10, p_partition => '', p_cause => '') where status is not null);
    page := pg_temp.rows_read() - page;
    raise sqlstate 'QT000';
exception when sqlstate 'QT000' then
    return;
end $$;
create function pg_temp.compare(p_when text, p_statistics boolean) returns setof text language plpgsql as $$
declare
    c_few constant record := pg_temp.reads(50, p_statistics);
    c_many constant record := pg_temp.reads(500, p_statistics);
begin
    return next cmp_ok(c_many.batches, '<=', 1.5 * c_few.batches, 'full batches read as much beside ten times the waiting timers, ' || p_when);
    return next cmp_ok(c_many.page, '<=', 1.5 * c_few.page, 'so does a page of scheduled jobs, ' || p_when);
end $$;

select pg_temp.configure('q7', '{"profile": "jobs"}'), pg_temp.pop('q7', 'w') \g /dev/null
select pg_temp.compare('without statistics', false);
vacuum analyze queen.log_timers;
select pg_temp.compare('after a vacuum has found the table empty', false);
vacuum queen.log_timers;
select pg_temp.compare('with statistics', true);

select * from finish();
