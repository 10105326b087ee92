-- Autopilot: how many partitions a claim gets, and what a renewal by ack reads.
begin;
\ir ../helpers.psql
select no_plan();

select is(array[queen.batch_seconds_v1(2), queen.batch_seconds_v1(300)], '{0.5,1}', 'a batch is a second of work, or a quarter of its lease');
-- An hour stands for that second, so that no stall decides a test.
create or replace function queen.batch_seconds_v1(p_seconds int) returns numeric language sql as 'select 3600';

create function pg_temp.fill(p_queue text, p_from int, p_to int) returns void language sql as $$
    select pg_temp.configure(p_queue, '{"leaseTime":36000}');
    select pg_temp.push_each(p_queue, array(select 'p' || i from generate_series(p_from, p_to) as i), 'm1') $$;
-- The partitions that one claim for each lease id gets, all in one call.
create function pg_temp.claim(p_queue text, variadic p_workers text[]) returns text language sql as $$
    select string_agg(c.n::text, ' ' order by c.claim)
    from (select r.claim, count(distinct r.partition_id) as n
          from (select array[cardinality(p_workers)] as n) as a,
               queen.log_pop_multi_v1(array_fill(p_queue, a.n), array_fill(null::text, a.n), array_fill('g'::text, a.n), array_fill(0, a.n),
                                      array_fill(0, a.n), array_fill(0, a.n), p_workers, array_fill(false, a.n),
                                      array_fill('all'::text, a.n), array_fill(''::text, a.n)) as r
          group by r.claim) as c $$;
create function pg_temp.finish(variadic p_workers text[]) returns void language sql as $$
    select count((select ok from queen.log_ack_multi_v1(array[c.partition_id], array['g'], array[c.batch_end], array[c.worker_id], array[1])))
    from queen.log_consumers c where c.worker_id = any (p_workers) $$;
-- The widths of so many rounds of one consumer.
create function pg_temp.rounds(p_queue text, p_rounds int) returns text language plpgsql as $$
declare v_out text; v_worker text;
begin
    for i in 1 .. p_rounds loop
        v_worker := gen_random_uuid();
        v_out := concat_ws(' ', v_out, pg_temp.claim(p_queue, v_worker));
        perform pg_temp.finish(v_worker);
    end loop;
    return v_out;
end $$;
-- Everything in the queue happened earlier.
create function pg_temp.pass(p_queue text, p_time interval) returns void language sql as $$
    select count(pg_temp.age(p_queue, k.name, p_time)) from queen.log_catalog k join queen.queues q on q.id = k.queue_id where q.name = p_queue;
    update queen.log_consumers c
    set sizing.leased_at = (c.sizing).leased_at - p_time, sizing.renew_at = (c.sizing).renew_at - p_time,
        released_at = c.released_at - p_time, lease_expires_at = c.lease_expires_at - p_time
    from queen.log_catalog k join queen.queues q on q.id = k.queue_id where q.name = p_queue and k.id = c.partition_id $$;

select pg_temp.fill('quick', 1, 300);
select is(pg_temp.rounds('quick', 8), '1 2 4 8 16 32 64 64', 'a quick consumer doubles its partitions up to 64');
select is(pg_temp.claim('quick', 'slow'), '64', 'it takes 64');
select pg_temp.pass('quick', '8 hours'), pg_temp.finish('slow');
select is(pg_temp.claim('quick', 'next'), '8', 'after a batch that took eight times too long, it gets an eighth');

select pg_temp.fill('slow', 1, 50);
select is(pg_temp.claim('slow', 'a', 'b') || ' ' || pg_temp.claim('slow', 'c'), '1 1 1', 'consumers of a new group get one partition each');
select pg_temp.pass('slow', '5 hours'), pg_temp.finish('a', 'b', 'c');
select is(pg_temp.claim('slow', 'd'), '1', 'slow jobs stay apart');

select pg_temp.fill('idle', 1, 63);
select is(pg_temp.rounds('idle', 7), '1 2 4 8 16 32 0', 'a quick group catches up');
select pg_temp.fill('idle', 101, 150);
select is(pg_temp.claim('idle', 'e') || ' ' || pg_temp.claim('idle', 'f'), '1 1', 'and shares the next burst from its start');

select pg_temp.fill('share', 1, 75);
select pg_temp.rounds('share', 6);
select is(pg_temp.claim('share', 'g', 'h', 'i'), '4 4 4', 'claims that come together share what is ready');
select pg_temp.fill('held', 1, 78);
select pg_temp.pop('held', 'plain' || i, 1) from generate_series(1, 3) as i;
select is(pg_temp.rounds('held', 6), '1 2 4 8 15 11', 'consumers that hold a lease get their share too');
select pg_temp.fill('between', 1, 15);
select pg_temp.claim('between', 'j' || i) from generate_series(1, 8) as i;
select pg_temp.finish(variadic array(select 'j' || i from generate_series(1, 8) as i));
select is(pg_temp.claim('between', 'k'), '1', 'and so do those that have acked and not popped again');

select pg_temp.fill('old', 1, 100), pg_temp.pass('old', '1 day');
select pg_temp.rounds('old', 4), pg_temp.upkeep();
select is(pg_temp.claim('old', 'l'), '16', 'the sweep leaves the last batch in the list');
select pg_temp.finish('l'), pg_temp.pass('old', '1 hour'), pg_temp.upkeep();
select is(cardinality(string_to_array(pg_temp.listed('old'), ' ')), 2 * 69, 'but only for a while');

-- Renewal
create function pg_temp.fetched() returns bigint language sql as $$
    select sum(seq_tup_read + coalesce(idx_tup_fetch, 0)) from pg_stat_xact_user_tables where schemaname = 'queen' $$;
create function pg_temp.renewal(p_queue text, p_partitions int, p_time interval) returns text language plpgsql as $$
declare v_before bigint; v_id uuid; v_rows bigint;
begin
    perform pg_temp.fill(p_queue, 1, p_partitions), pg_temp.rounds(p_queue, 2), pg_temp.claim(p_queue, p_queue);
    perform pg_temp.pass(p_queue, p_time);
    v_id := (select partition_id from queen.log_consumers where worker_id = p_queue limit 1);
    v_before := pg_temp.fetched();
    perform queen.log_ack_multi_v1(array[v_id], array['g'], array[0], array[p_queue], array[1]);
    v_rows := pg_temp.fetched() - v_before;
    return (select count(*) from queen.log_consumers
            where worker_id = p_queue and (sizing).renew_at between now() and clock_timestamp() + interval '1 s') || ' renewed, rows ' || v_rows;
end $$;
select matches(pg_temp.renewal('few', 10, '1 hour'), '^3 renewed', 'an ack renews the other partitions of its lease');
select is(pg_temp.renewal('many', 200, '1 hour'), pg_temp.renewal('some', 10, '1 hour'), 'and reads no others');
select matches(pg_temp.renewal('early', 10, '-1 hour'), '^0 renewed', 'an ack soon after the last renewal renews nothing');

insert into queen.lease_partitions values ('again', 'g', array[gen_random_uuid(), gen_random_uuid()]);
select pg_temp.fill('again', 1, 1), pg_temp.push('again', 'p1', '{m2}'), pg_temp.claim('again', 'again'), pg_temp.pass('again', '9 hours');
select pg_temp.ack('again', 'again', 'm1:completed', 'g', 'p1'), pg_temp.pass('again', '9 hours');
select is(pg_temp.claim('again', 'rival'), '0', 'a claim that first got nothing is renewed too');

select ok(queen.lease_partitions_purge_v1(1000) > 0, 'the records of ended leases are purged');
select is(pg_temp.rows('select worker_id from queen.lease_partitions order by 1'), '(early) (few) (g) (h) (i) (many) (next) (some)', 'those of live leases stay');

select * from finish();
rollback;
