-- functions/cursor: every path follows these rules, and none has its own copy.
begin;
\ir helpers.psql
select no_plan();

-- A queue with one message for the group g.
create function pg_temp.prepare(p_queue text) returns uuid language sql as $$
    select pg_temp.configure(p_queue, jsonb_build_object('namespace', p_queue, 'dedupWindowSeconds', 0, 'maxDeliveries', 1));
    select from queen.queues q, queen.log_group_register_v1(array[q.id], '{g}', '{all}', '{""}', array[p_queue like '%newest'])
    where q.name = p_queue;
    select pg_temp.push(p_queue, 'p', '{a}');
    select pg_temp.pid(p_queue) $$;

-- Leases the message before a, so that its ack can lease a.
create function pg_temp.after_ack(p_queue text, p_id uuid) returns bytea language sql as $$
    select queen.log_cursors_ensure_v1(array[p_id], '{g}');
    update queen.log_consumers set committed = -2, batch_end = -1, worker_id = 'v', lease_expires_at = 'infinity' where partition_id = p_id;
    select blob from queen.log_ack_lease_v1(array[p_id], '{g}', '{v}', '{-1}', '{1}', '{0}', '{w}', array[p_queue], '{0}', 99) $$;

-- The paths that deliver or offer a message, each from a queue of its own. $1 is the queue, $2 its partition.
create function pg_temp.delivering(p_prefix text) returns text language plpgsql as $$
declare
    v_path record;
    v_count int;
    v_names text;
begin
    for v_path in values
        ('any', $q$pg_temp.pop($1, 'w') as r where r = 'p:a'$q$),
        ('auto', $q$pg_temp.pop($1, 'w', p_auto => true) as r where r = 'p:a'$q$),
        ('pinned', $q$pg_temp.pop($1, 'w', p_partition => 'p') as r where r = 'p:a'$q$),
        ('discover', $q$queen.log_pop_discover_v1($1, '', 'g', 1, 1, 0, 'w', false, 'all', '') where take > 0$q$),
        ('ready', $q$queen.log_pop_ready_v1(array[$1], '{g}', 9) where ready <> '{}'$q$),
        ('one', $q$queen.log_pop_one_v1('{1}', array[$2], '{g}', '{1}', '{0}', '{w}', '{f}', array[$1])$q$),
        ('batch', $q$queen.log_pop_batch_v1('{1}', array[$2], '{g}', '{9}', '{0}', '{w}', '{f}', array[$1])$q$),
        ('serve', $q$queen.log_pop_serve_v1('{1}', array[$2], '{g}', '{9}', '{0}', '{w}', '{f}')$q$),
        ('newest', $q$queen.log_pop_serve_newest_v1('{1}', array[$2], '{g}', '{0}', '{w}', '{f}')$q$),
        ('ack', $q$pg_temp.after_ack($1, $2) as r where r is not null$q$),
        ('push', $q$queen.log_push_lease_v1(array[$2], array[(queen.group_seek_v2('g', $1, 'p', true, null)).cursors::int],
            pg_temp.hashes('{b}'), '{b}', gen_random_uuid(), null, null, null, null, '{g}', '{1}', '{0}', '{w}')
            where take > 0$q$)
    loop
        execute 'select count(*) from ' || v_path.column2 into v_count
        using p_prefix || v_path.column1, pg_temp.prepare(p_prefix || v_path.column1);
        v_names := concat_ws(' ', v_names, case when v_count > 0 then v_path.column1 end);
    end loop;
    return v_names;
end $$;

set local track_functions = 'all';
select is(pg_temp.delivering('open-'), 'any auto pinned discover ready one batch serve newest ack push', 'every path delivers');
select is(pg_temp.ack('open-any', 'w', 'a:completed'), 'done released acked=1', 'an ack by hash');
select ok((select released from queen.log_ack_completed_v1(array[pg_temp.pid('open-one')], '{g}', '{w}', pg_temp.hashes('{a}'), '{""}')), 'a fused ack');
select ok((select m.ok from queen.log_ack_multi_v1(array[pg_temp.pid('open-serve')], '{g}', '{0}', '{w}', '{1}') as m), 'a positional ack');
select is((select string_agg(funcname, ' ') from pg_stat_xact_user_functions where funcname ~ '^(claim_|cursor_|lease_[is]|log_pop_one)'),
          'log_pop_one_v1', 'PostgreSQL has inlined every rule');

-- A set list takes a rule's columns by position.
select is(regexp_split_to_array(m[1], ',\s+'), rule.proargnames[rule.pronargs + 1 :], caller.proname || ' names the columns of ' || m[2])
from pg_proc caller
cross join lateral regexp_matches(caller.prosrc, 'set \(([^)]*)\)\s+= \(select \* from queen\.(cursor_\w+)', 'g') as m
join pg_proc rule on rule.proname = m[2];

create function pg_temp.having(p_pattern text) returns text language sql as $$
    select string_agg(proname, ' ' order by proname) from pg_proc where pronamespace = 'queen'::regnamespace and prosrc ~ p_pattern $$;
select is(pg_temp.having('lease_expires_at [<>]'), 'lease_is_live_v1 log_passed_purge_v1', 'one function judges a cursor''s lease');
select is(pg_temp.having('lease_expires_at = '), 'log_passed_collect_v1 log_renew_acked_v1 log_renew_lease_v2', 'only a renewal writes a cursor''s lease by itself');
select is(pg_temp.having('last_change = '), pg_temp.having('set \([^)]*released_at|released_at = |set committed = \w+, last_change'), 'whatever leases, releases or moves a cursor numbers the change');
select is(pg_temp.having('\.window_buffer'), 'claim_hold_v1 claim_is_plain_v1', 'two functions know the window');
select is(pg_temp.having('insert into queen.log_dlq'), 'dlq_insert_v1', 'one function stores dead letters');

-- After an expiry, maxDeliveries serves a, b and c singly. Whatever moves the cursor without an ack ends that.
create function pg_temp.isolate(p_queue text) returns void language plpgsql as $$
begin
    perform pg_temp.prepare(p_queue), pg_temp.push(p_queue, 'p', '{b,c}'), pg_temp.pop(p_queue, 'w'), pg_temp.expire(p_queue);
    assert pg_temp.pop(p_queue, 'w') = 'p:a';
    perform pg_temp.expire(p_queue);
end $$;
do $$ begin perform pg_temp.isolate('filed'), pg_temp.isolate('cleared'); end $$;
select is((queen.message_dead_letter_v3(gen_random_uuid(), pg_temp.pid('filed'), 0, null, null, null, now(), 'poison', 'g', null)).refusal, null, 'a is filed');
select is(pg_temp.pop('filed', 'w'), 'p:b,c', 'a dead letter by request ends single deliveries');
select is((queen.queue_clear_v2('cleared', '', '', null)).cleared, 3::bigint, 'the queue is cleared');
select ok((select expiries is null from queen.log_consumers where partition_id = pg_temp.pid('cleared')), 'a clear forgets expired leases');

-- A new delivery rule needs only the two claim_ functions: here, queues named shut-* are closed.
do $$ begin
    execute replace(replace(pg_get_functiondef('queen.claim_hold_v1'::regproc),
        'when h.leased then ''leased''', 'when p_queue.name like ''shut-%'' then ''shut'' when h.leased then ''leased'''),
        'else greatest(', 'else greatest(case when p_queue.name like ''shut-%'' then p_now + interval ''1 hour'' end, ');
    execute replace(pg_get_functiondef('queen.claim_is_plain_v1'::regproc), 'select ', 'select p_queue.name not like ''shut-%'' and ');
end $$;
select is(pg_temp.delivering('shut-'), '', 'no path delivers from a closed queue');
select is(pg_temp.pop('shut-any', 'w'), 'wait 3600000', 'a poll waits until the hold ends');
select is((select entry::json ->> 'state' from queen.why_queue_v1('shut-any', '', '', 9, 0) offset 1), 'shut', 'why names the hold');
select is(pg_temp.delivering('other-'), 'any auto pinned discover ready one batch serve newest ack push', 'other queues still deliver');

select * from finish();
rollback;
