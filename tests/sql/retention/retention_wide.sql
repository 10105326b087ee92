-- Retention of a queue whose every push goes to another partition. Each step's loop has time for one partition.
\ir ../helpers.psql
\ir ../retention_bytes.psql
select no_plan();

create function pg_temp.allow(p_until text) returns void language plpgsql as $$
begin
    execute format('create or replace function queen.upkeep_until_v1(p_started timestamptz, p_found timestamptz) returns timestamptz language sql as %L',
                   format('select p_found + interval %L', p_until));
end $$;

-- Fills a queue with an old message in each partition, and counts the steps that delete them.
create function pg_temp.steps(p_queue text, p_count int, p_options jsonb) returns int language plpgsql as $$
declare
    c_completed constant boolean := p_options ? 'completedRetentionSeconds';
    v_steps int := 0;
begin
    perform pg_temp.pop(p_queue, 'w');
    perform pg_temp.push_wide(p_queue, p_count);
    perform pg_temp.pop(p_queue, 'w', 1000, 1000, p_auto => true) from generate_series(1, 3) where c_completed;
    perform pg_temp.age(p_queue, 'p' || n, '1 hour') from generate_series(1001, 1000 + p_count) as n;
    perform pg_temp.configure(p_queue, p_options || '{"retentionEnabled": true}');
    while pg_temp.stored(p_queue) > 3 and v_steps < 1000 loop
        perform case when c_completed then queen.log_retention_completed_v1(1000, 1000) else queen.log_retention_expired_v1(100, 1000) end;
        v_steps := v_steps + 1;
    end loop;
    return v_steps;
end $$;
select pg_temp.allow('-1 second') \g /dev/null
select cmp_ok(pg_temp.steps(name || size, size, jsonb_build_object(name, value)), '<=', 4 + size / 30, format('%s takes few steps for %s partitions', name, size))
from (values ('retentionBytes', 3), ('retentionSeconds', 60), ('maxWaitTimeSeconds', 60), ('completedRetentionSeconds', 60)) as limits (name, value),
     unnest('{20,200}'::int[]) as size;

-- Cuts partitions in all states, and describes what is left. The group g has leases and failures, and the others have read nothing.
create function pg_temp.outcome(p_queue text, p_options jsonb, p_groups text) returns text language plpgsql as $$
declare
    v_id uuid;
begin
    perform pg_temp.configure(p_queue, '{"retryDelay": 600000}');
    perform pg_temp.pop(p_queue, 'w', p_group => name) from string_to_table(p_groups, ' ') as name;
    update queen.consumer_groups_metadata set conflation = true where consumer_group = 'newest';
    for n in 1 .. 20 loop
        perform pg_temp.push(p_queue, 'p' || n, '{a,b}'), pg_temp.push(p_queue, 'p' || n, '{c}');
        perform pg_temp.age(p_queue, 'p' || n, '1 hour');
        perform pg_temp.push(p_queue, 'p' || n, '{new}') where n % 2 = 0;
        perform pg_temp.pop(p_queue, 'w', 2, p_partition => 'p' || n) where n % 5 < 3 and p_groups <> '';
        perform pg_temp.ack(p_queue, 'w', case n % 5 when 0 then 'b:completed' else 'a:failed' end, p_partition => 'p' || n)
        where n % 5 < 2 and p_groups <> '';
    end loop;
    perform pg_temp.configure(p_queue, p_options || '{"retentionEnabled": true}'), pg_temp.retain();
    perform queen.log_retention_completed_v1(1000, 1000) from generate_series(1, 25) where p_options ? 'completedRetentionSeconds';
    v_id := (select id from queen.queues where name = p_queue);
    return concat_ws(e'\n',
        (select string_agg(concat_ws(' ', p.name, p.log_start, p.oldest_live_at is null, p.last_deleted_at is null, pg_temp.cursor(p_queue, 'g', p.name),
                                     (select count(*) from queen.log_old_txns o where o.partition_id = p.id)), ', ' order by p.name)
         from queen.log_partitions p where p.queue_id = v_id),
        (select string_agg(l.messages::text, ' ' order by l.group_id) from queen.group_losses l where l.queue_id = v_id),
        (select sum(h.segments) || ' ' || sum(h.messages) from queen.retention_history h where h.queue_id = v_id),
        pg_temp.stored(p_queue));
end $$;
create temp table cases (name, options, groups) as values
    ('an age limit', '{"retentionSeconds": 60}'::jsonb, 'g idle newest'),
    ('no group', '{"retentionSeconds": 60}', ''),
    ('retentionKeepLast', '{"retentionSeconds": 60, "retentionKeepLast": 1}', 'g'),
    ('a size limit', '{"retentionBytes": 30}', 'g idle'),
    ('completed retention', '{"completedRetentionSeconds": 60}', 'g');
create temp table together as select *, pg_temp.outcome(name, options, groups) from cases;
select pg_temp.allow('1 hour') \g /dev/null
select is(outcome, pg_temp.outcome(name || ' singly', options, groups), 'partitions that are cut together end as those that are cut singly: ' || name)
from together;

select finish();
