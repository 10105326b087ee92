-- FIFO sends and redrive: what no request over HTTP can show.
begin;
\ir ../helpers.psql
select no_plan();

-- One segment. Each id is also its key. Answers 'stored@0 stored@1', or 'duplicate@5' and the like.
create function pg_temp.fifo(p_queue text, p_ids text[]) returns text language sql as $$
    select string_agg(s.outcome || coalesce('@' || s."offset", ''), ' ' order by s.place)
    from queen.sqs_fifo_send_v1(queen.segments_by_name_v1(array[p_queue], '{p}', array[cardinality(p_ids)], array[(select string_agg(pg_temp.hash(id), '') from unnest(p_ids) as id)]),
                                array[convert_to(array_to_string(p_ids, ','), 'UTF8')], pg_temp.hashes(p_ids),
                                array(select gen_random_uuid() from unnest(p_ids))) as s $$;
create function pg_temp.move(p_target text, p_lease text, p_id text default 'a', p_offset bigint default 0) returns text language sql as $$
    select outcome from queen.sqs_redrive_v1(queen.segments_by_id_v1(null, '{1}', array[pg_temp.hash(p_id)]), array[convert_to(p_id, 'UTF8')], p_target, 'p',
                                             pg_temp.pid('source'), p_offset, p_lease) $$;

select is(pg_temp.fifo('source', '{a}'), 'missing', 'a send creates no queue');
select pg_temp.configure(name, '{}') from unnest('{source,target,wide}'::text[]) as name \g /dev/null
select is(pg_temp.fifo('source', '{a,b}'), 'stored@0 stored@1');
select is(pg_temp.fifo('source', '{c,b}'), 'duplicate@1', 'a duplicate stores nothing of its call');
select is(pg_temp.fifo('source', '{c}'), 'stored@2', 'nor does it leave keys');

select is(pg_temp.pop('source', 'w', 1, p_group => '__QUEUE_MODE__'), 'p:a');
select queen.name_stored_v1('11111111-1111-4111-8111-111111111111', 'target') as foreign_target \gset
select queen.log_queue_create_v1(array[:'foreign_target']) \g /dev/null
select is(pg_temp.move(:'foreign_target', 'w'), 'missing', 'a message never leaves its tenant');
select is(pg_temp.move('target', 'other'), 'lost', 'a move needs the lease');
select pg_temp.expire('source', '__QUEUE_MODE__') \g /dev/null
select is(pg_temp.move('target', 'w'), 'lost', 'which must be live');
select is(pg_temp.pid('target'), null, 'a refused move leaves no partition');
select is(pg_temp.pop('source', 'v', 1, p_group => '__QUEUE_MODE__'), 'p:a');
select is(pg_temp.move('target', 'v'), 'moved');
select is(pg_temp.move('target', 'v'), 'lost', 'a repeat copies nothing');
select is(pg_temp.pop('target', 'w'), 'p:a');

select pg_temp.fifo('wide', array(select 'k' || n from generate_series(1, 2000) as n)) \g /dev/null
create function pg_temp.keys_read() returns bigint language sql as $$
    select seq_tup_read + idx_tup_fetch from pg_stat_xact_user_tables where relid = 'queen.sqs_keys'::regclass $$;
update queen.sqs_keys set expires_at = now() - interval '1 second' where "offset" >= 1000;
select pg_temp.keys_read() as before \gset
select is(pg_temp.fifo('wide', '{k1}'), 'duplicate@0');
select is(pg_temp.fifo('wide', '{k2000}'), 'stored@2000', 'an expired key is taken over');
select is(queen.sqs_keys_purge_v1(10), 10::bigint);
select queen.sqs_keys_forget_v1(id) from queen.queues where name = 'source' \g /dev/null
select cmp_ok(pg_temp.keys_read() - :before, '<', 60::bigint, 'no call reads other keys than its own');
select is(queen.sqs_keys_purge_v1(5000), 989::bigint, 'only expired keys are purged');

select * from finish();
rollback;
