-- Pauses, maxConcurrency and rateLimit in the claims of one session, and what they cost.
begin;
\ir ../helpers.psql
select no_plan();

-- Partitions p1, p2, ... with the messages a to e, oldest first.
create function pg_temp.fill(p_queue text, p_partitions int, p_options jsonb default '{}') returns void language sql as $$
    select pg_temp.configure(p_queue, '{"dedupWindowSeconds": 0}' || p_options);
    select pg_temp.push(p_queue, 'p' || i, '{a,b,c,d,e}') from generate_series(1, p_partitions) as i $$;
create function pg_temp.rate(p_messages int, p_seconds int default 3600) returns jsonb language sql as $$
    select jsonb_build_object('rateLimit', jsonb_build_object('messages', p_messages, 'perSeconds', p_seconds)) $$;
create function pg_temp.pass(p_time interval) returns void language sql as $$
    update queen.group_usage set spent_at = array(select t - p_time from unnest(spent_at) as t) $$;
create function pg_temp.room(p_queue text, p_group text default 'g') returns text language sql as $$
    select concat_ws(' ', r.reason, 'places ' || r.places, 'messages ' || r.messages)
    from queen.queues q, queen.group_room_v1(q, p_group, clock_timestamp()) as r where q.name = p_queue $$;
-- An empty claim: whether it is blocked, and the minutes until it should look again.
create function pg_temp.empty(p_queue text) returns text language sql as $$
    select concat_ws(' ', partition, case when blocked then 'blocked' end, ceil(retry_after_ms / 60000.0))
    from queen.log_pop_multi_v1(array[p_queue], '{null}', '{g}', '{9}', '{1}', '{0}', '{w}', '{f}', '{all}', '{""}') $$;
create function pg_temp.discover(p_namespace text, p_budget int, p_partitions int) returns text language sql as $$
    select string_agg(queue || '/' || partition || ':' || take, ' ')
    from queen.log_pop_discover_v1(p_namespace, '', 'g', p_budget, p_partitions, 0, 'w', false, 'all', '', p_conflate => null, p_width => null, p_most_bytes => null, p_cut_bytes => null, p_chosen => null, p_retry_width => 1, p_queues => null, p_skipped => null) $$;

-- Pauses. Each path has a queue of its own; $1 is the queue, $2 its partition.
create function pg_temp.delivering(p_prefix text, p_close text) returns text language plpgsql as $$
declare
    v_path record;
    v_queue text;
    v_count int;
    v_names text;
begin
    for v_path in values
        ('any', $q$pg_temp.pop($1, 'w') as r where r like 'p1:%'$q$),
        ('auto', $q$pg_temp.pop($1, 'w', p_auto => true) as r where r like 'p1:%'$q$),
        ('pinned', $q$pg_temp.pop($1, 'w', p_partition => 'p1') as r where r like 'p1:%'$q$),
        ('autopilot', $q$pg_temp.pop($1, 'w', 0, 0) as r where r like 'p1:%'$q$),
        ('newest', $q$pg_temp.pop($1, 'w') as r where r = 'p1:e'$q$),
        ('discover', $q$pg_temp.discover($1, 1, 1) as r where r is not null$q$),
        ('ready', $q$queen.log_pop_ready_v1(array[$1], '{g}', 9, p_after => null) where ready <> '{}'$q$),
        ('batch', $q$queen.log_pop_batch_v1('{1}', array[$2], '{g}', '{9}', '{0}', '{w}', '{f}', array[$1])$q$),
        ('one', $q$queen.log_pop_one_v1('{1}', array[$2], '{g}', '{1}', '{0}', '{w}', '{f}', array[$1])$q$),
        ('serve', $q$queen.log_pop_serve_v1('{1}', array[$2], '{g}', '{9}', '{0}', '{w}', '{f}', array[$1])$q$),
        ('push', $q$queen.log_push_lease_v1(queen.segments_by_id_v1(array[$2], array[(queen.group_seek_v2('g', $1, 'p1', true, null, p_ids => '', p_offset => null)).cursors::int],
            pg_temp.hashes('{f}')), '{f}', gen_random_uuid(), '{g}', '{1}', '{0}', '{w}') where take > 0$q$)
    loop
        v_queue := p_prefix || v_path.column1;
        perform pg_temp.fill(v_queue, 2, jsonb_build_object('namespace', v_queue));
        perform from queen.queues q, queen.log_group_register_v1(array[q.id], '{g}', '{all}', '{""}', array[v_queue like '%newest'])
        where q.name = v_queue;
        execute p_close using v_queue;
        execute 'select count(*) from ' || v_path.column2 into v_count using v_queue, pg_temp.pid(v_queue, 'p1');
        v_names := concat_ws(' ', v_names, case when v_count > 0 then v_path.column1 end);
    end loop;
    return v_names;
end $$;
select is(pg_temp.delivering('other-', $$select queen.group_pause_v1('other', $1, true, p_dry_run => false)$$),
          'any auto pinned autopilot newest discover ready batch one serve push', 'the pause of another group stops no path');
select is(pg_temp.delivering('queue-', $$select pg_temp.configure($1, '{"paused": true}')$$), '', 'no path delivers from a paused queue');
select is(pg_temp.delivering('group-', $$select queen.group_pause_v1('g', $1, true, p_dry_run => false)$$), '', 'nor to a paused group');
select is(pg_temp.delivering('cap-', $$select pg_temp.pop($1, 'x', p_partition => 'p2'), pg_temp.configure($1, '{"maxConcurrency": 1}')$$),
          '', 'nor at maxConcurrency, with a lease from before the limit');
select is(pg_temp.delivering('rate-', $$select pg_temp.configure($1, pg_temp.rate(1)), pg_temp.pop($1, 'x', p_partition => 'p2')$$),
          '', 'nor with the rate used up');
select is(array[pg_temp.empty('queue-any'), pg_temp.empty('cap-any'), pg_temp.empty('rate-any')], '{blocked 60,blocked 5,blocked 60}',
          'an empty claim says that it is blocked, and until when');

select pg_temp.fill('early', 1), queen.group_pause_v1('g', 'early', true, p_dry_run => false) \g /dev/null
select is((select count(*) from queen.log_groups g join queen.queues q on q.id = g.queue_id where q.name = 'early'), 0::bigint,
          'a pause does not subscribe');
select is(pg_temp.pop('early', 'w', p_mode => 'new'), 'wait 3600000', 'the first pop does');
select pg_temp.push('early', 'p1', '{f}'), queen.group_pause_v1('g', 'early', false, p_dry_run => false) \g /dev/null
select is(pg_temp.pop('early', 'w'), 'p1:f', 'from where it asked to');
select queen.group_pause_v1('g', 'early', true, p_dry_run => false), (queen.group_seek_v2('g', 'early', null, false, '2000-01-01', p_ids => '', p_offset => null)).cursors \g /dev/null
select is(pg_temp.pop('early', 'w'), 'wait 3600000', 'a pause survives a seek');
select pg_temp.delete_group('g', 'early', true) \g /dev/null
select is(pg_temp.pop('early', 'w'), 'wait 3600000', 'and the deletion of the group');
update queen.queues set paused_groups = array(select 'g' || i from generate_series(1, 1000) as i) where name = 'early';
select alike(pg_temp.raises($$select queen.group_pause_v1('g', 'early', true, p_dry_run => false)$$), '22023 consumerGroup %1000%', 'paused groups are limited');
select is(queen.group_pause_v1('g1', 'early', true, p_dry_run => false), false, 'but a repeat is not refused');

-- maxConcurrency
select pg_temp.fill('c', 9, '{"maxConcurrency": 2}') \g /dev/null
select is(pg_temp.pop('c', 'w1', 100, 5), 'p1:a,b,c,d,e p2:a,b,c,d,e', 'a wide pop gets as many partitions as there are places');
select is(pg_temp.pop('c', 'w', 1, p_group => 'other'), 'p1:a', 'each group has its own');
select pg_temp.ack('c', 'w1', 'a:completed', p_partition => 'p1') \g /dev/null
select is(pg_temp.room('c'), 'max_concurrency places 0', 'an ack that keeps the lease frees nothing');
select pg_temp.ack('c', 'w1', 'e:completed', p_partition => 'p1') \g /dev/null
select is(pg_temp.pop('c', 'w', 100, 5, p_auto => true), 'p3:a,b,c,d,e', 'one that ends it does');
select is(pg_temp.pop('c', 'w2', 1), 'p4:a', 'autoAck holds no place');
select queen.log_pop_return_v1(array[pg_temp.pid('c', 'p4')], 'g', 'w2') \g /dev/null
select is(pg_temp.room('c'), 'places 1', 'a lease that is handed back frees its place');
select pg_temp.expire('c') \g /dev/null
select is(pg_temp.rows($$select claim from queen.log_pop_multi_v1('{c,c,c,c}', '{p9,null,null,p8}', '{g,g,g,g}', '{1,1,1,1}',
              '{1,1,1,1}', '{0,0,0,0}', '{a,b,c,d}', '{f,f,f,f}', '{all,all,all,all}', '{"","","",""}') where take > 0$$),
          '(1) (2)', 'so does an expiry, and the claims of one statement share the places');
select pg_temp.configure('c', '{"maxConcurrency": 0}'), pg_temp.pop('c', 'w', 1), pg_temp.configure('c', '{"maxConcurrency": 4}') \g /dev/null
select is(pg_temp.room('c'), 'places 1', 'a lease from between two limits counts');

select pg_temp.fill('s', 2, '{"maxConcurrency": 1}'), pg_temp.pop('s', 'w', p_auto => true) \g /dev/null
insert into queen.stream_queries (name, source_queue, config_hash) values ('s', 's', '') returning id as query \gset
select queen.group_pause_v1('g', 's', true, p_dry_run => false) \g /dev/null
select alike(queen.streams_claim_v2(:'query', 'g', jsonb_build_array(pg_temp.pid('s', 'p1')), 'idle', 60), '%"claimed"%',
             'a stream claim delivers nothing, so a pause allows it');
select queen.group_pause_v1('g', 's', false, p_dry_run => false) \g /dev/null
select is(pg_temp.pop('s', 'w', 1), 'p2:a', 'and it takes no place');

-- rateLimit
select pg_temp.fill('r', 9, pg_temp.rate(7)) \g /dev/null
select is(pg_temp.pop('r', 'w', 3), 'p1:a,b,c', 'a batch within the rate is whole');
select pg_temp.pass('40 minutes') \g /dev/null
select is(pg_temp.pop('r', 'w', 100, 5, p_auto => true), 'p2:a,b,c,d', 'a larger one is cut within its segment');
select is(pg_temp.empty('r'), 'blocked 20', 'the next message is due when the first delivery leaves the window');
select pg_temp.pass('21 minutes'), pg_temp.expire('r') \g /dev/null
select is(pg_temp.pop('r', 'w', p_partition => 'p1'), 'p1:a,b,c', 'the window slides');
select is(pg_temp.room('r'), 'rate_limit messages 0', 'a redelivery counts');
select pg_temp.configure('r', pg_temp.rate(14)) \g /dev/null
select is(pg_temp.pop('r', 'w', 100, 5), 'p3:a,b,c,d,e p4:a,b', 'a raised limit keeps the record, and spans partitions');
select pg_temp.configure('r', pg_temp.rate(14, 600)) \g /dev/null
select is(pg_temp.room('r'), 'messages 4', 'a shorter window applies at once');
select is(pg_temp.rows($$select claim, take from queen.log_pop_multi_v1('{r,r,r}', '{null,null,null}', '{g,g,g}', '{3,3,3}', '{1,1,1}',
              '{0,0,0}', '{a,b,c}', '{f,f,f}', '{all,all,all}', '{"","",""}')$$),
          '(1,3) (2,1) (3,)', 'the claims of one statement share the rate');
select pg_temp.delete_group('g', 'r', true) \g /dev/null
select is(pg_temp.room('r'), 'messages 14', 'a deleted group is forgotten');
select is((select count(*) from queen.log_pop_multi_v1('{r}', '{null}', '{g}', '{9}', '{1}', '{0}', '{w}', '{f}', '{all}', '{""}', p_most_bytes => 1)
           where take < 0) || ' ' || pg_temp.room('r'), '1 messages 14', 'a claim that is declined for its size is not charged');
select is(pg_temp.rows($$select take, conflated from queen.log_pop_multi_v1('{r}', '{null}', '{n}', '{1}', '{1}', '{0}', '{w}', '{f}',
              '{all}', '{""}', '{t}', null, '{3}')$$) || ' ' || pg_temp.room('r', 'n'),
          '(1,4) (1,4) (1,4) messages 11', 'a conflated delivery counts once');

select pg_temp.fill('often', 0, pg_temp.rate(1000)), pg_temp.push('often', 'p', array_fill('m'::text, '{200}')) \g /dev/null
select pg_temp.pop('often', 'w', 1, p_auto => true), pg_temp.pass('20 seconds') from generate_series(1, 170) \g /dev/null
select ok((select cardinality(u.spent) <= 61 from queen.queues q, queen.group_usage_v1(q.id, 'g') as u where q.name = 'often')
          and pg_temp.room('often') = 'messages 830', 'many deliveries share few entries');
select pg_temp.pop('often', 'w', 1, p_auto => true) \g /dev/null
select clock_timestamp() as between, pg_temp.pop('often', 'w', 1, p_auto => true) \gset
select cmp_ok((select u.spent_at[cardinality(u.spent_at)] from queen.queues q, queen.group_usage_v1(q.id, 'g') as u where q.name = 'often'),
              '>=', :'between'::timestamptz, 'and none leaves the window early with an older one');

-- Discovery. The restricted queues have the oldest messages.
select pg_temp.fill('paused', 40, '{"namespace": "n", "paused": true}'), pg_temp.fill('capped', 40, '{"namespace": "n", "maxConcurrency": 1}'),
       pg_temp.fill('slow', 1, '{"namespace": "n"}' || pg_temp.rate(2)), pg_temp.fill('free', 3, '{"namespace": "n"}') \g /dev/null
select is(pg_temp.discover('n', 12, 4), 'capped/p1:5 slow/p1:2 free/p1:5', 'each queue gives what it has room for');
select is(pg_temp.discover('n', 1, 1), 'free/p2:1', 'and those without room are passed over');
select is(pg_temp.room('slow'), 'rate_limit messages 0', 'a discovery pop uses up the rate');

-- Cost
create function pg_temp.reads(p_sql text) returns bigint language plpgsql as $$
declare
    c_count constant text := $q$select sum(seq_tup_read + idx_tup_fetch) from pg_stat_xact_user_tables where schemaname = 'queen'$q$;
    v_before bigint;
    v_after bigint;
begin
    execute c_count into v_before;
    execute p_sql;
    execute c_count into v_after;
    return v_after - v_before;
end $$;
create function pg_temp.costs(p_queue text, p_partitions int) returns bigint[] language plpgsql as $$
declare
    c_pop constant text := format('select pg_temp.pop(%L, ''w'', 0, 1)', p_queue);
    v_costs bigint[];
begin
    perform pg_temp.configure(p_queue, '{"maxConcurrency": 2}' || pg_temp.rate(1000));
    perform queen.log_push_multi_v1(queen.segments_by_name_v1(array_agg(p_queue), array_agg('p' || i), array_agg(1), array_agg(pg_temp.hash('a'))), array_agg('a'::bytea), queen.uuid_v7_v1(), false)
    from generate_series(1, p_partitions) as i;
    update queen.queues set capped_at = capped_at - interval '1 minute' where name = p_queue;
    execute c_pop;
    perform pg_temp.upkeep();
    v_costs := array[pg_temp.reads(c_pop), pg_temp.reads(c_pop)];
    assert pg_temp.room(p_queue) = 'max_concurrency places 0 messages 998';
    perform pg_temp.configure(p_queue, '{"paused": true}');
    return v_costs || pg_temp.reads(c_pop);
end $$;
select pg_temp.costs('small', 250) as small, pg_temp.costs('large', 800) as large \gset
select cmp_ok(u.large, '<=', u.small + 20, 'a ' || u.claim || ' claim reads no more of a larger backlog')
from unnest(:'small'::bigint[], :'large'::bigint[], '{served,blocked,paused}'::text[]) as u (small, large, claim);

select pg_temp.fill('recapped', 3, '{"maxConcurrency": 2}'), pg_temp.pop('recapped', 'w1', 1) \g /dev/null
update queen.group_usage set counted_at = counted_at + interval '1 hour' where queue_id = (select id from queen.queues where name = 'recapped');
select pg_temp.configure('recapped', '{"maxConcurrency": 0}'), pg_temp.pop('recapped', 'w2', 1),
       pg_temp.configure('recapped', '{"maxConcurrency": 2}') \g /dev/null
select is(pg_temp.room('recapped'), 'max_concurrency places 0', 'a cap that returns after the clock was set back counts the leases in between');

-- The first partitions of this long list always have more.
select pg_temp.fill('turns', 210, '{"maxConcurrency": 1}') \g /dev/null
select is((select count(distinct split_part(pg_temp.pop('turns', 'w' || i, 1, p_auto => true), ':', 1)) from generate_series(1, 260) as i),
          210::bigint, 'no partition of a long list starves');
select pg_temp.fill('growing', 201, '{"maxConcurrency": 1}'), pg_temp.pop('growing', 'w', 1, p_auto => true) \g /dev/null
select ok(bool_or(r.popped like '%:b,c,d,e'), 'nor when new partitions arrive as fast as old ones are served')
from generate_series(1, 201) as i,
     lateral (select pg_temp.push('growing', 'new' || i, '{a}'), pg_temp.pop('growing', 'w', p_auto => true) as popped) as r;

select pg_temp.fill('plain', 2, '{"namespace": "plain", "maxConcurrency": 0, "paused": false}'), pg_temp.pop('plain', 'w') \g /dev/null
set local track_functions = 'all';
select pg_temp.pop('plain', 'w'), pg_temp.pop('plain', 'w'), pg_temp.expire('plain'), pg_temp.discover('plain', 9, 9),
       pg_temp.discover('plain', 9, 9) \g /dev/null
select is((select string_agg(funcname, ' ') from pg_stat_xact_user_functions
           where funcname ~ '^(group_(usage|room|leases)|claim_|log_pop_(offer|admit|charge|state|discover))'),
          'log_pop_discover_v1', 'a queue without pause or limit runs none of this');
select pg_temp.configure('r', '{"maxConcurrency": 1}'), pg_temp.pop('r', 'w', 1), pg_temp.pop('r', 'w', 1), pg_temp.pop('turns', 'w') \g /dev/null
select is((select string_agg(funcname, ' ') from pg_stat_xact_user_functions where funcname ~ '^(claim_|rate_|group_leases|log_pop_state)'),
          null, 'PostgreSQL has inlined the rules of a limited claim');

select * from finish();
rollback;
