-- functions/cursor: every path follows these rules.
begin;
\ir ../helpers.psql
select no_plan();

-- A queue with one message for the group g.
create function pg_temp.prepare(p_queue text) returns uuid language sql as $$
    select pg_temp.configure(p_queue, jsonb_build_object('namespace', p_queue, 'dedupWindowSeconds', 0, 'maxDeliveries', 1,
                                                         'windowBuffer', case when p_queue like 'held-%' then 3600 else 0 end));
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
        ('discover', $q$queen.log_pop_discover_v1($1, '', 'g', 1, 1, 0, 'w', false, 'all', '', p_conflate => null, p_width => null, p_most_bytes => null, p_cut_bytes => null, p_chosen => null, p_retry_width => 1, p_queues => null, p_skipped => null) where take > 0$q$),
        ('ready', $q$queen.log_pop_ready_v1(array[$1], '{g}', 9, p_after => null) where ready <> '{}'$q$),
        ('one', $q$queen.log_pop_one_v1('{1}', array[$2], '{g}', '{1}', '{0}', '{w}', '{f}', array[$1])$q$),
        ('batch', $q$queen.log_pop_batch_v1('{1}', array[$2], '{g}', '{9}', '{0}', '{w}', '{f}', array[$1])$q$),
        ('serve', $q$queen.log_pop_serve_v1('{1}', array[$2], '{g}', '{9}', '{0}', '{w}', '{f}', p_queues => null)$q$),
        ('newest', $q$queen.log_pop_serve_newest_v1('{1}', array[$2], '{g}', '{0}', '{w}', '{f}', p_most_bytes => null, p_cut_bytes => null)$q$),
        ('ack', $q$pg_temp.after_ack($1, $2) as r where r is not null$q$),
        ('push', $q$queen.log_push_lease_v1(queen.segments_by_id_v1(array[$2], array[(queen.group_seek_v2('g', $1, 'p', true, null, p_ids => '', p_offset => null)).cursors::int],
            pg_temp.hashes('{b}')), '{b}', gen_random_uuid(), '{g}', '{1}', '{0}', '{w}')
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

-- Every column of a queue's cursor, without the values that differ from run to run.
create function pg_temp.columns(p_queue text) returns jsonb language sql as $$
    select jsonb_object_agg(e.key, case when e.key ~ '_at$' then to_jsonb(round(extract(epoch from (e.value #>> '{}')::timestamptz - clock_timestamp()) / 300))
                                        else e.value end)
    from queen.log_cursor_v1(pg_temp.pid(p_queue), 'g') as c, jsonb_each(jsonb_strip_nulls(to_jsonb(c))) as e
    where e.key not in ('partition_id', 'epoch', 'generation', 'last_change', 'created_at') $$;
create function pg_temp.last_change(p_queue text) returns bigint language sql as $$
    select last_change from queen.log_cursor_v1(pg_temp.pid(p_queue), 'g') $$;
select is(pg_temp.columns('open-' || n), pg_temp.columns('open-any'), n || ' leases as the general pop does')
from unnest('{pinned,discover,one,batch,serve}'::text[]) as n;
select ok(pg_temp.columns('open-' || n) @> (pg_temp.columns('open-any') || own::jsonb), n || ' differs only in ' || own)
from (values ('newest', '{"lease_conflated": true}'), ('ack', '{"total_consumed": 1, "completed": 1}'),
             ('push', '{"committed": 0, "attempt_offset": 1, "batch_end": 1}')) as v (n, own);
select ok(pg_temp.last_change('open-' || n) > 0 and pg_temp.pop('open-' || n, 'other') like 'wait %', n || ' numbers its change, and its lease keeps others out')
from unnest('{any,pinned,discover,one,batch,serve,newest,ack,push}'::text[]) as n;

select nextval('queen.log_cursor_changes') as leased \gset
select is(pg_temp.ack('open-any', 'w', 'a:completed'), 'done released acked=1', 'an ack by hash');
select ok((select released from queen.log_ack_completed_v1(array[pg_temp.pid('open-one')], '{g}', '{w}', pg_temp.hashes('{a}'), '{""}')), 'a fused ack');
select ok((select m.ok from queen.log_ack_multi_v1(array[pg_temp.pid('open-serve')], '{g}', '{0}', '{w}', '{1}') as m), 'a positional ack');
select is((select string_agg(funcname, ' ') from pg_stat_xact_user_functions where funcname ~ '^(claim_|cursor_|lease_[is]|log_pop_one)'),
          'log_pop_one_v1', 'PostgreSQL has inlined every rule');

select is(pg_temp.transaction_ack(array[pg_temp.pid('open-pinned')], '{null}', pg_temp.hash('a'), 'c') -> 0 ->> 'released', 'true', 'a transaction');
select is(pg_temp.columns('open-' || n), pg_temp.columns('open-any'), 'the ack after ' || n || ' releases as the general ack does')
from unnest('{one,serve,pinned}'::text[]) as n;

select queen.group_seek_v2('g', 'open-batch', 'p', true, null, p_ids => '', p_offset => null), queen.queue_clear_v2('open-discover', '', '', null, p_counts => true) \gset
select is(pg_temp.cursor('open-' || n), 'committed 0', 'a seek or clear ends the lease') from unnest('{batch,discover}'::text[]) as n;
select cmp_ok(pg_temp.last_change('open-' || n), '>', :leased::bigint, 'whatever releases or moves a cursor numbers the change: ' || n)
from unnest('{any,one,serve,pinned,batch,discover}'::text[]) as n;

select pg_temp.ack('open-newest', 'w', 'a:dlq'), pg_temp.file('open-newest', 'w', 0) \g /dev/null
select queen.dlq_retry_v1(id, 'open-newest', pg_temp.hash('a'), 'again', false) from queen.log_dlq \g /dev/null
select is(pg_temp.rows($$select convert_from(blob, 'UTF8'), conflated, last_error
                         from queen.log_pop_multi_v1('{open-newest}', '{null}', '{g}', '{1}', '{1}', '{0}', '{v}', '{f}', '{all}', '{""}')$$),
          '(again,0,"")', 'a conflating group gets its replay');

-- After an expiry, maxDeliveries serves a, b and c singly. Whatever moves the cursor without an ack ends that.
create function pg_temp.isolate(p_queue text) returns void language plpgsql as $$
begin
    perform pg_temp.prepare(p_queue), pg_temp.push(p_queue, 'p', '{b,c}'), pg_temp.pop(p_queue, 'w'), pg_temp.expire(p_queue);
    assert pg_temp.pop(p_queue, 'w') = 'p:a';
    perform pg_temp.expire(p_queue);
end $$;
do $$ begin perform pg_temp.isolate('filed'), pg_temp.isolate('cleared'); end $$;
select is((queen.message_dead_letter_v3(gen_random_uuid(), pg_temp.pid('filed'), 0, null, null, null, now(), 'poison', 'g', null, p_ids => '')).refusal, null, 'a is filed');
select is(pg_temp.pop('filed', 'w'), 'p:b,c', 'a dead letter by request ends single deliveries');
select is((queen.queue_clear_v2('cleared', '', '', null, p_counts => true)).cleared, 3::bigint, 'the queue is cleared');
select ok((select expiries is null from queen.log_consumers where partition_id = pg_temp.pid('cleared')), 'a clear forgets expired leases');

select is(pg_temp.delivering('held-'), '', 'no path delivers what a rule holds back');
select matches(pg_temp.pop('held-any', 'w'), '^wait 3\d{6}$', 'a poll waits until the hold ends');
select is((select entry::json ->> 'state' from queen.why_queue_v1('held-any', '', '', 9, 0, p_metadata => true, p_by_cause => false, p_cause => '') offset 1), 'window_buffer', 'why names the hold');
select is(pg_temp.delivering('other-'), 'any auto pinned discover ready one batch serve newest ack push', 'other queues still deliver');

select pg_temp.prepare('resting'), pg_temp.pop('resting', 'w') \g /dev/null
select pg_temp.expire('resting') \g /dev/null
update queen.queues set paused_groups = '{g}' where name = 'resting';
select is((select hold.reason from queen.queues q, queen.log_cursor_v1(pg_temp.pid('resting'), 'g') as c, queen.claim_hold_v1(c, clock_timestamp(), q) as hold
           where q.name = 'resting'), 'group_paused', 'a group is held in a queue that was never paused');

select * from finish();
rollback;
