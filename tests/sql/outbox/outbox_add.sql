-- Every way to add from SQL is one insert, which conflicts with no other. queen.add names the option that it refuses.
\ir ../sessions.psql
select no_plan();
insert into queen.queues (name, lease_scope) values ('q', 'message');
vacuum analyze queen.outbox; -- the planner now prefers to read all of it

create temp table calls as
select 'queen.' || name || form || arguments || ')' as call
from (values ('push', $$'q', null, '1', 'x', 60$$), ('push_unique', $$'q', 'k', '1'$$),
             ('push_flow', $$'q', '1', '{"key": "k"}'$$),
             ('add', $$'q', '1', '{"flow": {"key": "k"}, "headers": {"a": 1}}'$$)) as f (name, arguments),
     unnest(array['(', '_as(queen.tenant_default_v1()::uuid, ']) as form;

create function pg_temp.work_of(p_call text) returns text language plpgsql as $$
declare
    c_before constant pg_stat_xact_all_tables := (select t from pg_stat_xact_all_tables t where relname = 'outbox');
begin
    execute 'select ' || p_call;
    return (select format('%s inserts, %s updates, %s scans', n_tup_ins - c_before.n_tup_ins,
                          n_tup_upd - c_before.n_tup_upd, seq_scan + idx_scan - c_before.seq_scan - c_before.idx_scan)
            from pg_stat_xact_all_tables where relname = 'outbox');
end $$;
select is(pg_temp.work_of(call), '1 inserts, 0 updates, 0 scans', call) from calls;

create function pg_temp.commits_of(p_call text) returns text language plpgsql as $$
begin
    perform pg_temp.do(name, 'begin isolation level serializable') from pids;
    perform pg_temp.on(name, 'select ' || p_call) from pids, generate_series(1, 2);
    return (select string_agg(dblink_exec(name, 'commit', false), ' ') from pids);
end $$;
select is(pg_temp.commits_of(call), 'COMMIT COMMIT COMMIT', 'serializable: ' || call) from calls;

select throws_like(format($$select queen.add('q', '1', %L)$$, options), error, left(options, 60))
from (values
    ('[]', 'options must be an object, found array'),
    ('{"delay": 5}', 'the option "delay" is unknown; %delaySeconds%'),
    ('{"transactionId": {}}', 'transactionId must be a string or a number, found object'),
    (json_build_object('transactionId', repeat('x', 1025))::text, 'transactionId has 1025 bytes; 1 to 1024 %'),
    (json_build_object('transactionId', repeat('x', 513), 'uniqueKey', 'k')::text, 'transactionId % 1 to 512 %'),
    ('{"partition": ""}', 'partition has 0 bytes%'),
    ('{"uniqueKey": ""}', 'uniqueKey has 0 bytes%'),
    ('{"delaySeconds": "NaN"}', 'delaySeconds must be a number%'),
    ('{"delaySeconds": 1e400}', 'delaySeconds: the limit is 315360000 s%'),
    ('{"deliverAt": "soon"}', 'deliverAt must be %'),
    ('{"deliverAt": "infinity"}', 'deliverAt: the limit is %'),
    ('{"deliverAt": "2020-01-01", "delaySeconds": 1}', 'give delaySeconds or deliverAt, not both'),
    ('{"traceId": "t"}', 'traceId must be a UUID%'),
    ('{"flow": "checkout"}', 'flow must be an object%'),
    ('{"flow": {"key": "k"}, "headers": {"Queen-Unique-Key": "u"}}', 'give flow or uniqueKey, not both'),
    ('{"flow": {"key": "k"}, "partition": "p"}', 'give flow or partition, not both'),
    ('{"uniqueKey": "k", "partition": "p"}', 'give uniqueKey or partition, not both'),
    ('{"uniqueKey": "k", "headers": {"queen-unique-key": "u"}}', '% must name one key'),
    ('{"headers": "a"}', 'headers must be an object%'),
    ('{"headers": {"a b": 1}}', 'header "a b": a name must be %'),
    ('{"headers": {"Queen-a": 1}}', '% are reserved'),
    ('{"headers": {"a": 1, "A": 2}}', '% the same name'),
    ('{"headers": {"a": []}}', 'header "a": % found array'),
    (json_build_object('headers', json_build_object('a', repeat('é', 4096)))::text, '% 8192 bytes %'),
    ((select json_build_object('headers', json_object_agg(n, n))::text from generate_series(1, 65) as n),
     '% 64 headers')
) as cases (options, error);
select throws_like($$select queen.push_flow('q', '1', null)$$, 'flow must be an object%');
select throws_like($$select queen.push_unique('none', 'k', '1')$$, 'unique_key needs a job queue%');
select throws_like($$select queen.push_unique('q', null, '1')$$, 'unique_key has 0 bytes%');
select lives_ok(format($$select queen.add('q', '1', %L)$$, options))
from unnest(array[null, 'null', '{"flow": null, "other": null, "headers": {}, "traceId": ""}']) as options;

set timezone = 'Asia/Tokyo';
select date_trunc('second', now()) + interval '1 hour' as due \gset
select queen.add('times', '1', jsonb_build_object('deliverAt', form))
from (select :'due'::timestamptz) as t (due),
     jsonb_array_elements(jsonb_build_array(due, due at time zone 'UTC', extract(epoch from due),
                                            1000 * extract(epoch from due))) as form \g /dev/null
select is(array_agg(distinct deliver_at), array[:'due'::timestamptz], 'deliverAt ignores the zone of the session')
from queen.outbox where queue = 'times';

select * from finish();
