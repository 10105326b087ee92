-- retentionBytes: the keeper's count, and what it deletes. A segment here is as long as its ids with their commas. Each statement commits.
\ir ../helpers.psql
\ir ../retention_bytes.psql
select no_plan();

-- Every step ends after one partition, whichever has the lowest id.
create or replace function queen.upkeep_until_v1(p_started timestamptz, p_found timestamptz) returns timestamptz language sql as $$ select p_started - interval '1 hour' $$;

create function pg_temp.kept(p_queue text) returns text language sql as $$
    select coalesce(string_agg(convert_from(s.blob, 'UTF8'), ' ' order by s.created_at, s.blob), '')
    from queen.queues q join queen.log_catalog k on k.queue_id = q.id join queen.log_segments s on s.partition_id = k.id where q.name = p_queue $$;
-- 'p:aa q:bb' pushes two segments, in this order.
create function pg_temp.fill(p_queue text, p_pushes text) returns void language sql as $$
    select count(pg_temp.push(p_queue, split_part(w, ':', 1), string_to_array(split_part(w, ':', 2), ','))) from string_to_table(p_pushes, ' ') as w $$;

\o /dev/null
select pg_temp.fill(q, 'p:aa q:bb q:cc r:dd p:ee r:f,g q:hh') from unnest('{order,off,keep,plain}'::text[]) as q;
select pg_temp.limit_to('order', 15), pg_temp.configure('off', '{"retentionBytes": 1}'), pg_temp.retain();
\o
select is(pg_temp.kept('order'), 'aa bb cc dd ee f,g hh', 'a queue that is exactly at its limit loses nothing');
select is(pg_temp.kept('off'), 'aa bb cc dd ee f,g hh', 'nor does one without retentionEnabled');
select is(count(*), 1::bigint, 'only the limited queue is counted') from queen.queue_bytes;
select pg_temp.limit_to('order', 10), pg_temp.retain() \g /dev/null
select is(pg_temp.kept('order'), 'dd ee f,g hh', 'the oldest go first, over all partitions, and no more than needed');
select pg_temp.fill('order', 's:iii'), pg_temp.retain() \g /dev/null
select is(pg_temp.kept('order') || ' ' || pg_temp.counted('order'), 'ee f,g hh iii 10', 'a push into a new partition displaces the oldest');
select is(sum(messages), 4::numeric, 'the history has what was deleted') from queen.retention_history;
select pg_temp.fill('order', 'p:longer-than-the-limit'), pg_temp.retain() \g /dev/null
select is(pg_temp.kept('order'), 'ee f,g hh iii longer-than-the-limit', 'a message that exceeds the limit alone displaces nothing');
select pg_temp.fill('order', 's:jj'), pg_temp.retain() \g /dev/null
select is(pg_temp.kept('order'), 'f,g hh iii jj', 'it goes once it is the oldest of its partition');

select pg_temp.configure('keep', '{"retentionKeepLast": 1}'), pg_temp.limit_to('keep', 1), pg_temp.retain() \g /dev/null
select is(pg_temp.kept('keep'), 'ee f,g hh', 'retentionKeepLast wins over the limit');
select pg_temp.fill('keep', 'r:jj'), pg_temp.retain() \g /dev/null
select is(pg_temp.kept('keep'), 'ee hh jj', 'until a push takes the place of a spared message');
select pg_temp.configure('keep', '{"retentionKeepLast": 0, "retentionBytes": 4}'), pg_temp.retain() \g /dev/null
select is(pg_temp.kept('keep'), 'hh jj', 'or the number is lowered');

\o /dev/null
select pg_temp.fill('lowered', 'p:aa q:bb q:cc q:dd'), pg_temp.configure('lowered', '{"retentionKeepLast": 1}'), pg_temp.limit_to('lowered', 6), pg_temp.retain();
select pg_temp.configure('lowered', '{"retentionKeepLast": 0, "retentionBytes": 4}'), queen.log_retention_size_v1(100, 1000), pg_temp.retain();
\o
select is(pg_temp.kept('lowered'), 'cc dd', 'newer messages do not go in place of one that is no longer spared');

-- Steps of two partitions and three segments see only a part of the queue.
\o /dev/null
select pg_temp.push('steps', 'p' || (n * n / 7) % 5, array[n::text]) from generate_series(100, 399) as n;
select pg_temp.limit_to('steps', 900), pg_temp.retain(2, 3);
\o
select is(pg_temp.counted('steps'), 900::bigint, 'small steps count everything');
select pg_temp.limit_to('steps', 200), pg_temp.retain(2, 3) \g /dev/null
select is(pg_temp.kept('steps'), (select string_agg(n::text, ' ') from generate_series(334, 399) as n), 'and keep the order');

-- What others delete makes room.
\o /dev/null
select pg_temp.push('others', p, array[n::text]) from unnest('{first,cut,cleared,dropped}'::text[]) as p, generate_series(100, 299) as n order by p <> 'first', n;
select pg_temp.limit_to('others', 2400), pg_temp.retain();
select queen.log_retention_cut_v1(pg_temp.pid('others', 'cut'), 'infinity', null, 70);
select queen.log_clear_v1(array[pg_temp.pid('others', 'cleared')], true, null);
select queen.log_partitions_drop_v1(array[pg_temp.pid('others', 'dropped')]);
select pg_temp.limit_to('others', 990), pg_temp.retain();
\o
select is(array[pg_temp.counted('others'), pg_temp.stored('others')], '{990,990}', 'a cut inside a span, a clear and a dropped partition are taken off first');

\o /dev/null
select pg_temp.configure('others', '{"retentionEnabled": false}');
select queen.queue_bytes_forget_v1(c, 2) from queen.queues q, queen.queue_bytes_v1(q.id) as c where q.name = 'others';
select pg_temp.limit_to('others', 5000), pg_temp.retain();
\o
select is(pg_temp.counted('others'), 990::bigint, 'a limit that returns while its count is being deleted is counted in full');

-- The stamp of a push can lie before the previous pass.
\o /dev/null
select pg_temp.fill('late', 'p:aa'), pg_temp.limit_to('late', 100), pg_temp.retain();
select pg_temp.fill('late', 'q:bb'), pg_temp.age('late', 'q', '10 minutes');
update queen.log_partitions set last_write_at = now() - interval '10 minutes' where id = pg_temp.pid('late', 'q');
update queen.queue_bytes set horizon = now() - interval '11 minutes';
select pg_temp.retain();
\o
select is(pg_temp.counted('late'), 4::bigint, 'a push that commits late is found from the start of its transaction');
\o /dev/null
select pg_temp.fill('late', 'r:cc');
update queen.queue_bytes set pass_at = now() + interval '1 hour', horizon = now() + interval '1 hour';
select pg_temp.retain();
\o
select is(pg_temp.counted('late'), 6::bigint, 'and so is one after the clock was set back');

select pg_temp.configure(name, '{"retentionBytes": null}') from queen.queues where name <> 'steps' \g /dev/null
delete from queen.queues where name = 'steps';
select pg_temp.retain() \g /dev/null
select is((select count(*) from queen.queue_bytes) + (select count(*) from queen.log_spans) + (select count(*) from queen.log_recounts), 0::bigint,
          'nothing is left of a removed limit or a deleted queue');

select finish();
