-- What becomes of a lease whose messages are deleted.
begin;
\ir ../helpers.psql
select no_plan();

create function pg_temp.next(p_queue text, p_lease text, p_budget int default 1) returns text language sql as $$
    select pg_temp.pop(p_queue, p_lease, p_budget, p_group => '__QUEUE_MODE__') $$;
-- The message a is old, and b is new.
create function pg_temp.fill(p_queue text, p_options jsonb default '{"maxWaitTimeSeconds": 3600}')
returns void language sql as $$
    select pg_temp.configure(p_queue, p_options || '{"leaseTime": 3600}');
    select pg_temp.push(p_queue, 'p', '{a}');
    select pg_temp.age(p_queue, 'p', '1 day');
    select pg_temp.push(p_queue, 'p', '{b}') $$;

select pg_temp.fill('kept.fifo', '{"retentionEnabled": true, "retentionSeconds": 3600}');
select pg_temp.fill(q) from unnest('{aged.fifo,part.fifo,native}'::text[]) as q;
select pg_temp.fill('cleared.fifo', '{}');
select pg_temp.next(q, 'w') from unnest('{kept.fifo,aged.fifo,cleared.fifo,native}'::text[]) as q;
select pg_temp.next('part.fifo', 'w', 2);
select queen.log_retention_expired_v1(9, 9) from generate_series(1, 4);

select is(pg_temp.next('kept.fifo', 'x'), 'p:b', 'retention frees the group of a FIFO message in flight');
select is(pg_temp.next('aged.fifo', 'x'), 'p:b', 'so does the age limit');
select is(count(*), 1::bigint, 'the delete of that message succeeds')
from queen.sqs_delete_late_v1('kept.fifo', array[pg_temp.pid('kept.fifo')], '{0}', '{w}', false);
select matches(pg_temp.cursor('kept.fifo', '__QUEUE_MODE__'), 'leased to 1 by x', 'and leaves the next one in flight');
select matches(pg_temp.next('part.fifo', 'x'), '^wait', 'a lease with a message left stays');

select queen.queue_clear_v2('cleared.fifo', '', '', null, p_counts => true);
select pg_temp.push('cleared.fifo', 'p', '{c}');
select is(pg_temp.next('cleared.fifo', 'x'), 'p:c', 'a clear frees the group');

select matches(pg_temp.next('native', 'x'), '^wait', 'a native consumer keeps its partition');
select matches(pg_temp.ack('native', 'w', 'a:completed', '__QUEUE_MODE__'), '^done released', 'until its ack');
select is(pg_temp.next('native', 'x'), 'p:b', 'which frees the next message');

-- The lease of a retry is on a row, which goes with its message.
select pg_temp.fill('retried', '{"maxWaitTimeSeconds": 3600, "retryMode": "later", "retryDelay": 0}');
select pg_temp.next('retried', 'v'), pg_temp.ack('retried', 'v', 'a:failed', '__QUEUE_MODE__');
select is(pg_temp.next('retried', 'w'), 'p:a', 'a retry is in flight');
select queen.log_retention_expired_v1(9, 9);
select pg_temp.ack('retried', 'w', 'a:completed', '__QUEUE_MODE__');
select is(pg_temp.next('retried', 'x'), 'p:b', 'the ack of a deleted retry frees its partition');

select * from finish();
rollback;
