-- A list by status costs the same beside few and many messages in other states, and a list reads each cursor once.
begin;
\ir ../helpers.psql
select no_plan();

create function pg_temp.fill(p_queue text, p_messages int) returns void language sql as $$
    select pg_temp.push(p_queue, 'p', array(select gen_random_uuid()::text from generate_series(1, least(100, p_messages))))
    from generate_series(1, p_messages, 100) $$;
create function pg_temp.consume(p_queue text, p_group text default 'g') returns void language sql as $$
    select pg_temp.pop(p_queue, 'w', 1000000, p_group => p_group, p_auto => true) $$;
create function pg_temp.skip(p_queue text) returns void language sql as $$
    update queen.log_consumers set created_at = now() - interval '1 second' where partition_id = pg_temp.pid(p_queue); -- as if by an earlier transaction
    select queen.group_seek_v2('g', p_queue, 'p', true, null, p_ids => '', p_offset => null) $$;

-- What the keeper does for the filtered group g. Only the messages from p_first to p_last match.
create function pg_temp.judge(p_queue text, p_first int, p_last int) returns void language plpgsql as $$
declare
    c_place constant bigint := (select link.group_id from queen.queue_sources link join queen.queues on id = source_id where name = p_queue);
    v_claim record;
begin
    select partition_id, max(batch_end) as batch_end, sum(take)::int as take into v_claim
    from queen.reader_claim_v1(c_place, 'keeper', 60, 1000000, 1000000, 1 << 30, 0) where take > 0 group by partition_id;
    perform queen.filter_store_v1(
        (queen.push_partitions_v1(array[queen.name_filter_v1(p_queue, 'g')], '{p}', null, false)).p_ids,
        queen.segments_by_id_v1(null, array[count(*)::int], array[string_agg(pg_temp.hash('m' || off), '')]),
        array[string_agg('m' || off, ',')::bytea], array[v_claim.partition_id], array_agg(off::bigint))
    from generate_series(p_first, p_last) as off group by off / 100 order by off / 100;
    perform queen.reader_ack_v1(c_place, 'keeper', array[v_claim.partition_id], array[v_claim.batch_end], array[v_claim.take]);
end $$;

-- In each queue, the first 30 messages have one status, and the p_many after them another.
create function pg_temp.prepare(p_size text, p_many int) returns void language plpgsql as $$
begin
    perform pg_temp.configure(kind || p_size, '{"dedupWindowSeconds": 0}') from unnest('{sought,resumed,late,leased,filtered,matched}'::text[]) as kind;
    perform pg_temp.fill('sought' || p_size, 30), pg_temp.consume('sought' || p_size), pg_temp.fill('sought' || p_size, p_many), pg_temp.skip('sought' || p_size);
    perform pg_temp.fill('resumed' || p_size, 30), pg_temp.skip('resumed' || p_size), pg_temp.fill('resumed' || p_size, p_many), pg_temp.consume('resumed' || p_size);
    perform pg_temp.fill('late' || p_size, 30);
    perform from queen.queues q, queen.log_group_register_v1(array[q.id], '{g}', '{new}', '{""}', '{f}') where q.name = 'late' || p_size;
    perform pg_temp.fill('late' || p_size, p_many), pg_temp.consume('late' || p_size);
    perform pg_temp.fill('leased' || p_size, 30), pg_temp.pop('leased' || p_size, 'w'), pg_temp.fill('leased' || p_size, p_many);
    perform queen.filter_create_v1('filtered' || p_size, 'g', 'data.first = true', 'all', '', null);
    perform pg_temp.fill('filtered' || p_size, 30), pg_temp.fill('filtered' || p_size, p_many), pg_temp.judge('filtered' || p_size, 0, 29);
    perform pg_temp.consume(queen.name_filter_v1('filtered' || p_size, 'g'));
    perform queen.filter_create_v1('matched' || p_size, 'g', 'data.first = false', 'all', '', null);
    perform pg_temp.fill('matched' || p_size, 30), pg_temp.fill('matched' || p_size, p_many), pg_temp.judge('matched' || p_size, 30, 29 + p_many);
    perform pg_temp.consume(queen.name_filter_v1('matched' || p_size, 'g'));
end $$;

create function pg_temp.reads() returns numeric language sql as $$
    select sum(pg_stat_get_xact_tuples_returned(oid) + pg_stat_get_xact_numscans(oid)) from pg_class where relnamespace = 'queen'::regnamespace $$;
create function pg_temp.list(p_queue text, p_status text, p_limit int, p_upto bigint default null, out reads numeric, out listed bigint, out newest bigint) language plpgsql as $$
begin
    reads := pg_temp.reads();
    select count(*), max("offset") into listed, newest
    from queen.messages_list_v1(p_queue, '', '', '', p_status, null, null, p_limit, 0, p_to_offset => p_upto) where p_status in ('', status);
    reads := pg_temp.reads() - reads;
end $$;

select pg_temp.prepare('1', 500), pg_temp.prepare('2', 10000) \g /dev/null
select ok(small.listed = 20 and large.listed = 20 and (large.newest = 29) = is_first and large.reads <= 1.2 * small.reads + 30,
          format('%s messages of the %s queue: %s reads, then %s', status, kind, small.reads, large.reads))
from (values ('sought', 'completed', 'skipped'), ('resumed', 'skipped', 'completed'), ('late', 'skipped', 'completed'),
             ('leased', 'processing', 'pending'), ('filtered', 'completed', 'skipped')) as queue (kind, first, others),
     lateral (values (first, true), (others, false)) as wanted (status, is_first),
     pg_temp.list(kind || '1', status, 20) as small,
     pg_temp.list(kind || '2', status, 20) as large;

-- Each look-up of a copy is a binary search, so here the measure is a list that begins at the first message that it finds.
select ok(whole.listed = 20 and whole.newest = 29 and whole.reads <= near.reads + 250,
          format('skipped messages behind many matches: %s reads from the first of them, %s from the end', near.reads, whole.reads))
from pg_temp.list('matched2', 'skipped', 20, 29) as near, pg_temp.list('matched2', 'skipped', 20) as whole;

select pg_temp.fill('groups', 200), pg_temp.consume('groups') \g /dev/null
create temp table one_group as select * from pg_temp.list('groups', '', 200);
select pg_temp.consume('groups', 'g' || n) from generate_series(1, 50) as n \g /dev/null
select ok(many.reads <= one_group.reads + 50 * 10, format('200 messages: %s reads with one group, %s with 51', one_group.reads, many.reads))
from one_group, pg_temp.list('groups', '', 200) as many;

-- PostgreSQL does not inline a function with a setting, so it counts the calls.
alter function queen.message_state_v1 set jit = off;
set local track_functions = 'all';
create function pg_temp.verdicts(p_queue text, p_limit int) returns bigint language plpgsql as $$
declare
    c_before constant bigint := coalesce(pg_stat_get_xact_function_calls('queen.message_state_v1'::regproc), 0);
begin
    perform pg_temp.list(p_queue, '', p_limit);
    return pg_stat_get_xact_function_calls('queen.message_state_v1'::regproc) - c_before;
end $$;
select is(pg_temp.verdicts('groups', 200), pg_temp.verdicts('groups', 20), 'messages in the same state share one verdict of each group');

-- Each queue has another kind of edge.
select pg_temp.fill(name, 12), pg_temp.pop(name, 'w', 3, p_auto => true)
from unnest('{passed,running,expired,failing,pausing,aside,given_up,early,removed,dead,row,started}'::text[]) as name \g /dev/null
select pg_temp.pop(name, 'w', 4) from unnest('{running,expired}'::text[]) as name \g /dev/null
select pg_temp.expire('expired') \g /dev/null
update queen.log_consumers set failed_offset = 6, batch_retry_count = 1 where partition_id = pg_temp.pid('failing');
update queen.log_consumers set released_signal = 'retry', released_offset = 3, released_at = now() + interval '1 hour' where partition_id = pg_temp.pid('pausing');
update queen.log_consumers set set_aside = '{[5,7),[9,10)}' where partition_id = pg_temp.pid('aside');
update queen.log_consumers set given_up = '{[1,2)}' where partition_id = pg_temp.pid('given_up');
update queen.log_partitions set log_start = 7 where id = pg_temp.pid('removed');
insert into queen.log_dlq (queue_id, partition_id, consumer_group, "offset", message_id, transaction_id, payload, created_at, error)
select queue_id, id, 'g', 1, gen_random_uuid(), 't', 'x', now(), 'broken' from queen.log_partitions where id = pg_temp.pid('dead');
update queen.log_consumers set jobs_floor = now() where partition_id = pg_temp.pid('row');
insert into queen.log_jobs (group_id, partition_id, "offset", due_at)
select queen.log_group_id_v1(queue_id, 'g'), id, 1, now() + interval '1 hour' from queen.log_partitions where id = pg_temp.pid('row');
-- The groups of these two start after 12 messages. One has passed the next 12, and the other has consumed some earlier ones.
select pg_temp.fill(name, 12) from unnest('{early,started}'::text[]) as name \g /dev/null
update queen.log_groups set cursors_from = (select created_at from queen.log_head_v1(pg_temp.pid(name), 12))
from queen.queues where queues.id = queue_id and name in ('early', 'started');
update queen.log_consumers set committed = 23, total_consumed = 3 where partition_id = pg_temp.pid('started');
update queen.log_consumers set committed = 10, total_consumed = 5 where partition_id = pg_temp.pid('early');

select ok(count(distinct together.status) > 1 and bool_and(together is not distinct from alone),
          format('%s: a run has the standing of each of its messages (%s)', kind, string_agg(distinct together.status, ', ')))
from unnest('{passed,running,expired,failing,pausing,aside,given_up,early,removed,dead,row,started}'::text[]) as kind,
     queen.log_partition_v1(pg_temp.pid(kind)) as part,
     lateral (select array(select generate_series(case kind when 'early' then 11 else part.last_offset end, 0, -1))) as asked (offsets),
     queen.messages_standing_v1(part.id, asked.offsets) as together,
     queen.messages_standing_v1(part.id, array[together."offset"]) as alone
group by kind;

select * from finish();
rollback;
