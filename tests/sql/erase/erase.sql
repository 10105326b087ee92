-- An erase: its steps are bounded, its cost follows the partition, and it can start again at any step.
begin;
\ir ../helpers.psql
select no_plan();

create temp view touched as
select sum(pg_stat_get_xact_tuples_fetched(oid))
       + sum(pg_stat_get_xact_tuples_returned(oid)) filter (where relkind = 'r') as read,
       sum(pg_stat_get_xact_tuples_deleted(oid)) as deleted
from pg_class where relnamespace = 'queen'::regnamespace and relkind in ('r', 'i');

-- Gives each partition so many segments, dead letters, traces, schedules and cancelled timers.
create function pg_temp.fill(p_queue text, p_partitions text[], p_rows int) returns void language plpgsql as $$
begin
    perform pg_temp.push_each(p_queue, p_partitions, 'm' || n) from generate_series(1, p_rows) as n;
    create temp table filled as
    select catalog.id, catalog.queue_id, catalog.name, n
    from unnest(p_partitions) as name, queen.log_catalog_v1(pg_temp.pid(p_queue, name)) as catalog, generate_series(1, p_rows) as n;
    insert into queen.log_dlq (partition_id, consumer_group, "offset", error) select id, 'g', n, 'broken' from filled;
    perform queen.trace_add_v1(gen_random_uuid(), id, 'm', 'g', 'info', '1', null, '{}') from filled;
    insert into queen.schedules (queue, key, every_seconds, partition, payload, next_at)
    select p_queue, name || ':' || n, 60, name, '1', '2999-01-01' from filled;
    insert into queen.cancelled_timers select queue_id, gen_random_uuid(), 'h', name, 'b', now(), now(), 'infinity' from filled;
    drop table filled;
end $$;

create function pg_temp.add_timers(p_queue text, p_partition text, p_count int) returns void language sql as $$
    insert into queen.log_timers (queue, timer_key, partition, deliver_at, visible_at, txn, message_id, hash, blob, created_at, updated_at)
    select p_queue, n || p_partition, p_partition, '2999-01-01', '2999-01-01', 't', gen_random_uuid(), 'h', 'b', now(), now()
    from generate_series(1, p_count) as n $$;

-- Erases the partition p, in at most p_most_steps steps of 20 rows.
create function pg_temp.erase(p_queue text, p_dry_run boolean default false, p_most_steps int default 1000,
                              out counts jsonb, out steps int, out read bigint, out most_deleted bigint)
language plpgsql as $$
declare
    v_state text := '';
    v_before touched;
    v_after touched;
begin
    select 0, 0, 0 into steps, read, most_deleted;
    while v_state is not null and steps < p_most_steps loop
        select * into v_before from touched;
        select step.state, step.counts into v_state, counts from queen.partition_erase_v1(p_queue, 'p', p_dry_run, v_state, 20) as step;
        select * into v_after from touched;
        steps := steps + 1;
        read := read + v_after.read - v_before.read;
        most_deleted := greatest(most_deleted, v_after.deleted - v_before.deleted);
    end loop;
end $$;

-- Cost
create temp table costs (others int, dry_run boolean, read bigint);
create function pg_temp.measure(p_others int) returns void language plpgsql as $$
declare c_queue constant text := 'q' || p_others;
begin
    perform pg_temp.fill(c_queue, 'p'::text || array(select 'other' || n from generate_series(1, p_others) as n), 2);
    perform pg_temp.pop(c_queue, 'w', p_partition => 'p');
    insert into costs select p_others, true, read from pg_temp.erase(c_queue, true);
    insert into costs select p_others, false, read from pg_temp.erase(c_queue);
end $$;
select pg_temp.measure(10);
select pg_temp.measure(300);
select ok(large.read between 1 and small.read + 5,
          format('with dry run %s, it reads %s rows beside 10 partitions and %s beside 300', dry_run, small.read, large.read))
from costs as small join costs as large using (dry_run) where small.others = 10 and large.others = 300;

-- Steps
select pg_temp.fill('large', '{p}', 200), pg_temp.add_timers('large', 'p', 200), pg_temp.add_timers('large', 'other', 200);
create temp table expected as select counts from pg_temp.erase('large', true);
select is(counts, '{"messages": 200, "retries": 0, "deadLetters": 200, "timers": 400, "schedules": 200, "outbox": 0, "traces": 200,
                    "cursors": 0, "streamState": 0, "jobHistory": 0, "dedupRecords": 200}', 'a dry run counts over all pages of a walk')
from expected;
create temp table erased as select * from pg_temp.erase('large');
select is(counts, (select counts from expected), 'the erase has the same counts') from erased;
select cmp_ok(most_deleted, '<=', 40::bigint, 'no step deletes much more than its bound') from erased;
select is((select count(*) from queen.log_timers where queue = 'large'), 200::bigint, 'the timers of another partition stay');

-- Interruptions
create function pg_temp.left_after(p_steps int) returns bigint language plpgsql as $$
declare
    c_queue constant text := 'stopped' || p_steps;
    v_id uuid;
begin
    perform pg_temp.fill(c_queue, '{p}', 1);
    v_id := pg_temp.pid(c_queue);
    perform pg_temp.erase(c_queue, p_most_steps => p_steps);
    perform pg_temp.erase(c_queue);
    return (select count(*) from queen.message_traces where partition_id = v_id)
         + (select count(*) from queen.log_txns where partition_id = v_id)
         + (select count(*) from queen.log_dlq where partition_id = v_id)
         + (select count(*) from queen.dropped_partitions where id = v_id and digest is not null);
end $$;
select is(sum(pg_temp.left_after(n)), 0::numeric, 'a repeat finishes an erase that stopped after any step')
from generate_series(1, (select steps + 2 from pg_temp.erase('absent'))) as n;

-- The record of dropped partitions
select queen.retention_traces_v1(1000, 1);
select isnt_empty('select from queen.dropped_partitions', 'trace retention keeps a young record');
update queen.dropped_partitions set dropped_at = now() - interval '2 days';
select queen.retention_traces_v1(1000, 1);
select is_empty('select from queen.dropped_partitions', 'and deletes an old one');

select * from finish();
rollback;
