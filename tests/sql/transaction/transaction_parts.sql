-- One transaction with every part, and the refusal that a change of each part brings.
begin;
\ir ../helpers.psql
select no_plan();

-- The arguments of log_transaction_call_v3. Cases are written in JSON, so that they name each field.
create type pg_temp.call as (
    request_id uuid, retry boolean, kv queen.kv_part, timers queen.timers_part, timer_blobs bytea[],
    segments queen.segments, pushes queen.pushes_part, push_blobs bytea[], acks queen.acks_part,
    letters queen.letters_part, positions jsonb, limits queen.limits_part
);

create function pg_temp.by_parts(c pg_temp.call) returns text language sql as $$
    select concat_ws(' ', state, error, detail, outcome)
    from queen.log_transaction_call_v3(
        c.request_id, c.retry, c.kv, c.timers, c.timer_blobs, c.segments, c.pushes, c.push_blobs,
        c.acks, c.letters, c.positions, c.limits) $$;

-- The answer to a call, which is rolled back.
create function pg_temp.answer(p_call jsonb) returns text language plpgsql as $$
declare
    v_answer text;
begin
    v_answer := pg_temp.by_parts(jsonb_populate_record(null::pg_temp.call, p_call));
    raise sqlstate 'P0002';
exception when sqlstate 'P0002' then
    return v_answer;
end $$;

select pg_temp.push('in', 'p', '{a}'), pg_temp.pop('in', 'w'), pg_temp.push('out', 'p', '{old}'),
       pg_temp.configure('out', '{"maxSize": 2}') \g /dev/null

-- A step that uses every part but the letters.
select format($$ {
    "request_id": "%1$s", "retry": false,
    "kv": {"ops": [{"op": "put", "ns": "n", "key": "k", "forever": true}], "value_texts": ["1"]},
    "timers": {"ops": ["schedule"], "queues": ["later"], "keys": ["k"], "partitions": ["p"],
               "delays_us": [1000000], "txns": ["t"], "message_ids": ["%1$s"], "hashes": [%3$s]},
    "timer_blobs": ["t"],
    "segments": {"queues": ["out"], "partitions": ["p"], "counts": [1], "hashes": [%3$s]},
    "pushes": {"expected_offsets": [1]},
    "push_blobs": ["a"],
    "acks": {"leases": ["w"], "partition_ids": ["%2$s"], "groups": ["g"], "workers": ["w"],
             "batch_ends": [null], "batch_counts": [null], "hashes": [%3$s], "statuses": ["c"]},
    "limits": {"queues": ["out"], "counts": [1], "requests": [0], "acked_by": [0]}
} $$, queen.uuid_v7_v1(), pg_temp.pid('in'), to_jsonb(pg_temp.hash('a'))) as step \gset

select matches(answer, expected, name)
from (values
    ('a step', '{retry}', 'false'::jsonb, '"released": true.*"base": 1.*"scheduled"'),
    ('a retry that comes first', '{retry}', 'true', '"released": true'),
    ('a failed precondition', '{kv,ops,0}',
     '{"op": "put", "ns": "n", "key": "k", "forever": true, "expect": 7, "required": true}',
     '^QK003'),
    ('a duplicate', '{segments,hashes,0}', to_jsonb(pg_temp.hash('old')), '^QT001'),
    ('another lease', '{acks,workers,0}', '"other"', '^QT002'),
    ('a dead letter without its message', '{acks,statuses,0}', '"d"', '^QT003'),
    ('a position in an unknown queue', '{positions}',
     '[{"queue": "none", "partition": "p", "group": "g", "mode": "all", "offset": 0}]', '^QT004'),
    ('a full queue', '{limits,counts,0}', '2', '^QT007'),
    ('another offset', '{pushes,expected_offsets,0}', '5', '^QT009')
) as cases (name, path, value, expected),
    jsonb_set(:'step', path::text[], value) as changed,
    pg_temp.answer(changed) as answer;

select * from finish();
rollback;
