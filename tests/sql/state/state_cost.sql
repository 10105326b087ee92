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

select * from finish();
rollback;
