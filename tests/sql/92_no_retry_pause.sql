-- The finding no_retry_pause reads as many dead letters at any size.
\ir helpers.psql
select no_plan();

create temp table cases (queue, options, retries, age, is_found, rows_read) as values
    ('exhausted', '{}'::jsonb, 3, interval '0', true, 1),
    ('rejected', '{}', 0, '0', false, 100),
    ('old', '{}', 3, '2 hours', false, 1),
    ('pausing', '{"enforce": ["retryDelay"]}', 3, '0', false, 0);

create function pg_temp.add_letters(p_count int) returns void language sql as $$
    insert into queen.log_dlq (partition_id, consumer_group, "offset", error, retry_count, failed_at)
    select pg_temp.pid(queue), 'g', n, 'boom', retries, now() - age - n * interval '1 ms'
    from cases, generate_series(1, p_count) as n $$;

-- Rows of the table and entries of its indexes
create function pg_temp.reads() returns bigint language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(oid))::bigint
    from (select 'queen.log_dlq'::regclass::oid
          union all
          select indexrelid from pg_index where indrelid = 'queen.log_dlq'::regclass) as relation (oid) $$;

-- It has the settings of why_queue_v1 and attention_v1.
create function pg_temp.look(p_queue text, out is_found boolean, out rows_read bigint)
language plpgsql set enable_seqscan = off set enable_bitmapscan = off as $$
declare
    v_before bigint;
begin
    -- The planner may read the ends of an index, so the first call is not counted.
    for i in 1 .. 2 loop
        v_before := pg_temp.reads();
        is_found := exists (select from queen.queues, queen.why_no_retry_pause_v1(queues) where name = p_queue);
    end loop;
    rows_read := pg_temp.reads() - v_before;
end $$;

create function pg_temp.check(p_when text) returns setof text language sql as $$
    select ok(look.is_found = cases.is_found and look.rows_read <= cases.rows_read,
              format('%s, %s: found %s in %s rows', queue, p_when, look.is_found, look.rows_read))
    from cases, pg_temp.look(queue) as look $$;

alter table queen.log_dlq set (autovacuum_enabled = false);
select pg_temp.configure(queue, options), pg_temp.push(queue, 'p', '{a}') from cases \g /dev/null
select pg_temp.add_letters(200) \g /dev/null
select pg_temp.check('200 letters');
select pg_temp.add_letters(4800) \g /dev/null
select pg_temp.check('5,000 letters');
analyze queen.log_dlq;
select pg_temp.check('with statistics');
select * from finish();
