-- log_ack_multi_v2 and log_ack_lease_v1 against their authorities: log_ack_by_hash_v1, followed by log_pop_serve_v1 for the next lease.
begin;
\ir ../helpers.psql
select no_plan();
select pg_temp.retry_at_once() \g /dev/null

create function pg_temp.cursors() returns bigint language sql as $$
    select count(distinct (select jsonb_object_agg(key, case when key like '%\_at' then to_jsonb(value = 'null') else value end)
                           from jsonb_each((to_jsonb(c) - '{consumer_group,last_change,generation,epoch}'::text[]) #- '{consumption,at}')))
    from queen.log_consumers c $$;

-- The groups fast and slow consume alike, one by offset and one by the authorities. Returns the outcomes that occurred.
create function pg_temp.compare(p_rounds int) returns text language plpgsql as $$
declare
    c_options constant text[] := '{delayedProcessing,windowBuffer,maxDeliveries}';
    v_id uuid;
    v_cursor queen.log_consumers;
    v_upto bigint;
    v_counts int[];
    v_before int[];
    v_next text;
    v_ack record;
    v_seen text[];
begin
    perform setseed(0.7), pg_temp.push('q', 'p', '{a}');
    v_id := pg_temp.pid('q');
    for i in 1 .. p_rounds loop
        perform pg_temp.configure('q', (select jsonb_object_agg(o, case when random() < 0.08 then 900 else 0 end) from unnest(c_options) as o));
        perform pg_temp.push('q', 'p', array[i || 'x', i || 'y']) where random() < 0.5;
        perform pg_temp.pop('q', 'w' || i, s.size, 1, g) from (select 1 + floor(random() * 4)::int) as s (size), unnest('{fast,slow}'::text[]) as g;
        select * into v_cursor from queen.log_cursor_v1(v_id, 'fast');
        continue when not queen.lease_is_live_v1(v_cursor, clock_timestamp());
        if random() < 0.15 then
            perform pg_temp.expire('q', g) from unnest('{fast,slow}'::text[]) as g where i % 2 = 0;
            perform queen.log_ack_by_hash_v1(v_id, g, v_cursor.worker_id, array[t.hash], '{failed}')
            from unnest('{fast,slow}'::text[]) as g, queen.log_txns_between_v1(v_id, v_cursor.committed + 1, v_cursor.committed + 1) as t;
            continue;
        end if;
        v_upto := least(v_cursor.committed + 1 + floor(random() * 2), v_cursor.batch_end);
        v_next := case when random() < 0.5 then 'next' || i end;
        v_counts := array[v_upto - v_cursor.committed];
        v_before := array[v_cursor.committed + 1 - v_cursor.attempt_offset];
        if v_next is null and i % 2 = 0 then
            select a.released, null::bytea as blob into v_ack
            from queen.log_ack_multi_v2(array[v_id], '{fast}', array[v_cursor.worker_id], array[v_upto], v_counts, v_before) as a;
        else
            select v_upto = v_cursor.batch_end as released, a.* into v_ack
            from queen.log_ack_lease_v1(array[v_id], '{fast}', array[v_cursor.worker_id], array[v_upto], v_counts, v_before,
                                        array[v_next], '{q}', '{77}', 4000) as a;
        end if;
        if not found then
            assert v_next is not null, 'an ack is left out in round ' || i;
            v_seen := v_seen || 'left out'::text;
        else
            assert (queen.log_ack_by_hash_v1(v_id, 'slow', v_cursor.worker_id, array_agg(t.hash), array_agg('completed'::text))
                    -> 'leaseReleased' = 'true') is true = v_ack.released
                   from queen.log_txns_between_v1(v_id, v_cursor.committed + 1, v_upto) as t;
            v_seen := v_seen || case when v_ack.blob is not null then 'leased' when not v_ack.released then 'advanced'
                                     when v_next is null then 'released' else 'not leased' end;
        end if;
        if v_ack.blob is not null then
            assert (v_ack.partition, v_ack.lease_seconds, v_ack.base_offset, v_ack.created_at, v_ack.blob, v_ack.more, 1, v_upto + 1)
                   = (s.partition, s.lease_seconds, s.base_offset, s.created_at, s.blob, s.more, s.attempt, s.batch_end)
                   from queen.log_pop_serve_v1('{1}', array[v_id], '{slow}', '{1}', '{77}', array[v_next], '{f}', '{q}') as s;
        end if;
        assert pg_temp.cursors() = 1, 'the cursors differ: ' || (select string_agg(to_jsonb(c)::text, ' and ') from queen.log_consumers c);
    end loop;
    return (select string_agg(distinct s, ', ') from unnest(v_seen) as s);
end $$;
select is(pg_temp.compare(pg_temp.sized(100, 200)), 'advanced, leased, left out, not leased, released', 'random acks leave the same cursors');

-- Acks a of a, b, c, after p_change. Answers with the message that it leases.
create function pg_temp.follow(p_queue text, p_change text default 'select', p_named text default null, p_most int default 4000,
                               p_worker text default 'w', p_before int default 0) returns text language plpgsql as $$
begin
    perform pg_temp.push(p_queue, 'p', '{a,b,c}'), pg_temp.pop(p_queue, 'w', 1);
    execute p_change using p_queue;
    return (select coalesce(pg_temp.served(a.blob, 1, 1), 'nothing')
            from queen.log_ack_lease_v1(array[pg_temp.pid(p_queue)], '{g}', array[p_worker], '{0}', '{1}', array[p_before],
                                        '{next}', array[coalesce(p_named, p_queue)], '{0}', p_most) as a);
end $$;
select is(pg_temp.follow('plain'), 'b', 'the next message is leased');
select alike(pg_temp.ack('plain', 'w', 'a:completed'), 'done released repeat%', 'a repeat of the ack succeeds');
select is(pg_temp.cursor('plain'), 'committed 0 leased to 1 by next attempts 1', 'and leaves the new lease alone');
select is(pg_temp.follow('named', p_named => 'plain'), 'nothing', 'not to a pop of another queue');
select is(pg_temp.follow('large', p_most => 5), 'nothing', 'not if the answer is too large');
select is(pg_temp.follow('packed', $$update queen.log_segments set blob = '\x28b52ffda4ad11010030' where partition_id = pg_temp.pid($1)$$),
          'nothing', 'not if it unpacks to much');
select is(pg_temp.follow('deleted', 'update queen.log_partitions set log_start = 2 where id = pg_temp.pid($1)'), 'nothing', 'not if retention has passed it');
select is(pg_temp.follow(o, format('select pg_temp.configure($1, %L)', o)), 'nothing', 'not under ' || o)
from unnest(array['{"paused":true}', '{"maxConcurrency":5}', '{"rateLimit":{"messages":9,"perSeconds":1}}', '{"delayedProcessing":900}']) as o;
select is(pg_temp.follow('expired', 'select pg_temp.expire($1)'), null, 'an expired lease acks nothing');
select is(pg_temp.follow('foreign', p_worker => 'x'), null, 'nor does another lease');
select is(pg_temp.follow('gap', p_before => 1), null, 'nor does an ack that does not continue where the cursor stands');
select is((select count(*) from (values ('expired', 'w', 0), ('foreign', 'x', 0), ('gap', 'w', 1)) as t (queue, worker, before),
                 queen.log_ack_multi_v2(array[pg_temp.pid(t.queue)], '{g}', array[t.worker], '{0}', '{1}', array[t.before])),
          0::bigint, 'nor do these without a pop');

-- Acks a and b in a transaction, with p_end as the hint. Answers with the way that it took, and the cursor.
create function pg_temp.step(p_queue text, p_end bigint) returns text language plpgsql as $$
declare v_calls bigint;
begin
    perform pg_temp.push(p_queue, 'p', '{a,b,c}'), pg_temp.pop(p_queue, 'w', 2);
    v_calls := coalesce(pg_stat_get_xact_function_calls('queen.log_passed_collect_v1'::regproc), 0);
    assert pg_temp.transaction_ack(array[pg_temp.pid(p_queue)], array[p_end], pg_temp.hash('a') || pg_temp.hash('b'), 'cc')
           = case p_end when 1 then '[{"released": true}]'
                 else jsonb_build_array(jsonb_build_object('queue', p_queue, 'released', true, 'dlq', '[]'::jsonb)) end;
    return concat_ws(', ', case when pg_stat_get_xact_function_calls('queen.log_passed_collect_v1'::regproc) > v_calls then 'full' else 'short' end,
                     pg_temp.cursor(p_queue));
end $$;
set local track_functions = 'all';
select is(pg_temp.step('step', 1), 'short, committed 1', 'a transaction commits a whole batch by offset');
select is(pg_temp.step('wrong hint', 0), 'full, committed 1', 'a wrong hint leaves no trace');
select pg_temp.push('deleted', 'p', '{a,b}'), pg_temp.pop('deleted', 'w', 2) \g /dev/null
select pg_temp.pid('deleted') as deleted \gset
delete from queen.queues where name = 'deleted';
select is(pg_temp.transaction_ack(array[:'deleted'::uuid], '{1}', pg_temp.hash('a') || pg_temp.hash('b'), 'cc'), null,
          'it refuses a cursor that a deleted queue has left behind');
select is(pg_temp.step('beside a deletion', 1), 'short, committed 1', 'but not those of other queues');

select * from finish();
rollback;
