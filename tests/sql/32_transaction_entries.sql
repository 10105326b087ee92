-- The entry of hosts up to 1.1.0 gives the same results as the one that takes a transaction by parts.
begin;
\ir helpers.psql
select no_plan();

-- The arguments of log_transaction_call_v3. Cases are written in JSON, so that they name each field.
create type pg_temp.call as (
    request_id uuid, retry boolean, kv queen.kv_part, timers queen.timers_part, timer_blobs bytea[],
    pushes queen.pushes_part, push_blobs bytea[], acks queen.acks_part, letters queen.letters_part,
    positions jsonb, limits queen.limits_part
);

create function pg_temp.by_parts(c pg_temp.call) returns text language sql as $$
    select concat_ws(' ', state, error, detail, outcome)
    from queen.log_transaction_call_v3(
        c.request_id, c.retry, c.kv, c.timers, c.timer_blobs, c.pushes, c.push_blobs, c.acks,
        c.letters, c.positions, c.limits) $$;

create function pg_temp.released(c pg_temp.call) returns text language sql as $$
    select concat_ws(' ', state, error, detail, outcome)
    from queen.log_transaction_call_v2(
        p_request_id => c.request_id, p_retry => c.retry, p_positions => c.positions,
        p_kv_ops => (c.kv).ops, p_kv_values => (c.kv).value_texts,
        p_timer_ops => (c.timers).ops, p_timer_queues => (c.timers).queues,
        p_timer_keys => (c.timers).keys, p_timer_partitions => (c.timers).partitions,
        p_timer_delays_us => (c.timers).delays_us, p_timer_txns => (c.timers).txns,
        p_timer_ids => (c.timers).message_ids, p_timer_hashes => (c.timers).hashes,
        p_timer_flows => (c.timers).flows, p_members => (c.timers).members,
        p_timer_blobs => c.timer_blobs, p_blobs => c.push_blobs,
        p_queues => (c.pushes).queues, p_partitions => (c.pushes).partitions,
        p_counts => (c.pushes).counts, p_hashes => (c.pushes).hashes,
        p_verified_ids => (c.pushes).verified_ids, p_verified_from => (c.pushes).verified_from,
        p_verified => (c.pushes).verified, p_verified_at => (c.pushes).verified_at,
        p_unverified_at => (c.pushes).unverified_at, p_expected => (c.pushes).expected_offsets,
        p_suspect_segments => (c.pushes).suspect_segments,
        p_suspect_items => (c.pushes).suspect_items, p_suspect_counts => (c.pushes).suspect_counts,
        p_suspect_offsets => (c.pushes).suspect_offsets,
        p_key_digests => (c.pushes).key_digests, p_key_ids => (c.pushes).key_ids,
        p_leases => (c.acks).leases, p_ack_pids => (c.acks).partition_ids,
        p_ack_groups => (c.acks).groups, p_ack_workers => (c.acks).workers,
        p_ack_ends => (c.acks).batch_ends, p_ack_counts => (c.acks).batch_counts,
        p_ack_hashes => (c.acks).hashes, p_ack_statuses => (c.acks).statuses,
        p_errors => (c.acks).errors, p_lease_pids => (c.acks).lease_partition_ids,
        p_restores => (c.acks).restores,
        p_dead_acks => (c.letters).places, p_dead_offsets => (c.letters).offsets,
        p_dead_ids => (c.letters).message_ids, p_dead_txns => (c.letters).txns,
        p_dead_payloads => (c.letters).payloads, p_dead_errors => (c.letters).errors,
        p_limit_queues => (c.limits).queues, p_limit_counts => (c.limits).counts,
        p_limit_requests => (c.limits).requests, p_limit_acked_by => (c.limits).acked_by) $$;

-- One entry's answer, without the numbers that differ between runs. The call is rolled back.
create function pg_temp.answer(p_entry text, p_call jsonb) returns text language plpgsql as $$
declare
    v_answer text;
begin
    execute format('select pg_temp.%I($1)', p_entry) into v_answer
    using jsonb_populate_record(null::pg_temp.call, p_call);
    raise sqlstate 'P0002';
exception when sqlstate 'P0002' then
    return regexp_replace(v_answer, e'(atUs|version)\\\\?": ?\\d+', e'\\1', 'g');
end $$;

select pg_temp.push('in', 'p', '{a}'), pg_temp.pop('in', 'w'), pg_temp.push('out', 'p', '{old}'),
       pg_temp.configure('out', '{"enforce": ["maxSize"], "maxSize": 2}') \g /dev/null

-- A step that uses every part but the letters.
select format($$ {
    "request_id": "%1$s", "retry": false,
    "kv": {"ops": [{"op": "put", "ns": "n", "key": "k", "forever": true}], "value_texts": ["1"]},
    "timers": {"ops": ["schedule"], "queues": ["later"], "keys": ["k"], "partitions": ["p"],
               "delays_us": [1000000], "txns": ["t"], "message_ids": ["%1$s"], "hashes": [%3$s]},
    "timer_blobs": ["t"],
    "pushes": {"queues": ["out"], "partitions": ["p"], "counts": [1], "hashes": [%3$s],
               "verified": [-1], "expected_offsets": [1]},
    "push_blobs": ["a"],
    "acks": {"leases": ["w"], "partition_ids": ["%2$s"], "groups": ["g"], "workers": ["w"],
             "batch_ends": [null], "batch_counts": [null], "hashes": [%3$s], "statuses": ["c"],
             "restores": true},
    "limits": {"queues": ["out"], "counts": [1], "requests": [0], "acked_by": [0]}
} $$, queen.uuid_v7_v1(), pg_temp.pid('in'), to_jsonb(pg_temp.hash('a'))) as step \gset

select unnest(array[
    matches(answer, expected, name),
    is(pg_temp.answer('released', changed), answer, name || ', through the released entry')])
from (values
    ('a step', '{retry}', 'false'::jsonb, '"released": true.*"base": 1.*"scheduled"'),
    ('a retry that comes first', '{retry}', 'true', '"released": true'),
    ('a failed precondition', '{kv,ops,0}',
     '{"op": "put", "ns": "n", "key": "k", "forever": true, "expect": 7, "required": true}',
     '^23514'),
    ('a duplicate', '{pushes,hashes,0}', to_jsonb(pg_temp.hash('old')), '^QT001'),
    ('another lease', '{acks,workers,0}', '"other"', '^QT002'),
    ('a dead letter without its message', '{acks,statuses,0}', '"d"', '^QT003'),
    ('a position in an unknown queue', '{positions}',
     '[{"queue": "none", "partition": "p", "group": "g", "mode": "all", "offset": 0}]', '^QT004'),
    ('a full queue', '{limits,counts,0}', '2', '^QT007'),
    ('another offset', '{pushes,expected_offsets,0}', '5', '^QT009')
) as cases (name, path, value, expected),
    jsonb_set(:'step', path::text[], value) as changed,
    pg_temp.answer('by_parts', changed) as answer;

-- Results do not show every field. So the function now returns its arguments, which all differ.
create or replace function queen.log_transaction_call_v3(
    p_request_id uuid, p_retry boolean, p_kv queen.kv_part, p_timers queen.timers_part,
    p_timer_blobs bytea[], p_pushes queen.pushes_part, p_push_blobs bytea[], p_acks queen.acks_part,
    p_letters queen.letters_part, p_positions jsonb, p_limits queen.limits_part
) returns table (outcome text, state text, error text, detail text) language sql as $$
    select row($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)::text, null, null, null $$;

create sequence pg_temp.samples;
create function pg_temp.sample(p_type regtype) returns jsonb language plpgsql as $$
begin
    return coalesce(
        (select jsonb_object_agg(attname, pg_temp.sample(atttypid))
         from pg_type join pg_attribute on attrelid = typrelid
         where pg_type.oid = p_type and attname <> 'expected_ids'), -- 1.1.0 lacks that field
        case p_type::text
            when 'boolean' then 'true'
            when 'uuid' then to_jsonb(gen_random_uuid())
            when 'uuid[]' then jsonb_build_array(gen_random_uuid())
            when 'timestamp with time zone[]'
                then jsonb_build_array(to_timestamp(nextval('pg_temp.samples')))
            else jsonb_build_array(nextval('pg_temp.samples'))
        end);
end $$;

select pg_temp.sample('pg_temp.call') as sample \gset
select is(pg_temp.answer('released', :'sample'), pg_temp.answer('by_parts', :'sample'),
          'each parameter reaches its field');

select * from finish();
rollback;
