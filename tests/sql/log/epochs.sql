-- No step of the clock, removal of a group or change of collation makes a group skip, wait for or repeat a message.
begin;
\ir ../helpers.psql
select no_plan();
select pg_temp.retry_at_once() \g /dev/null
select pg_temp.hurry();

create function pg_temp.set_clock_back() returns void language sql as $$
    update queen.log_segments set created_at = created_at + interval '1 hour';
    update queen.log_partitions set last_created_at = last_created_at + interval '1 hour', last_write_at = last_write_at + interval '1 hour';
    update queen.log_consumers set released_at = released_at + interval '1 hour';
    update queen.log_groups set cursors_from = cursors_from + interval '1 hour' where cursors_from > 'epoch';
    update queen.consumer_groups_metadata set subscription_timestamp = subscription_timestamp + interval '1 hour' where subscription_mode = 'new';
    update queen.queues set created_at = created_at + interval '1 hour' $$;
-- All that a group receives, with the keeper at work.
create function pg_temp.drain(p_queue text, p_group text, p_mode text default 'new') returns text[] language plpgsql as $$
declare v_answer text; v_all text[] := '{}';
begin
    for i in 1 .. 50 loop
        v_answer := pg_temp.pop(p_queue, 'w', 1000, 1000, p_group, p_auto => true, p_mode => p_mode);
        exit when v_answer = 'nothing';
        if v_answer like 'wait%' then perform queen.log_walks_v1(10, 1000); else v_all := v_all || string_to_array(v_answer, ' '); end if;
    end loop;
    return v_all;
end $$;
create function pg_temp.pending(p_queue text) returns bigint language sql as $$
    select pending from queen.queue_load_v1(array(select id from queen.queues where name = p_queue)) $$;
-- Deletes a group from a queue that counts as large.
create function pg_temp.remove(p_queue text, p_group text) returns void language sql as $$
    select queen.group_delete_v3(p_group, p_queue, true, true, 550) $$;

select pg_temp.push_wide('big', 600), pg_temp.upkeep() \g /dev/null
update queen.log_partitions set last_write_at = now() - interval '1 minute';
update queen.queues set created_at = now() - interval '1 minute';
select pg_temp.pop('big', 'w', p_group => g, p_mode => 'new') from unnest('{g,kept}'::text[]) as g \g /dev/null
select pg_temp.upkeep();
select pg_temp.age('big', 'p1001', '2 hours'), pg_temp.set_clock_back() \g /dev/null
select pg_temp.push('big', 'p1001', '{a}'), pg_temp.push('big', 'p1002', '{b}') \g /dev/null
select is(pg_temp.pending('big'), 2::bigint, 'messages that are pushed after the clock was set back are pending');
select bag_eq($$select unnest(pg_temp.drain('big', 'g'))$$, '{p1001:a,p1002:b}'::text[], 'and a group without cursors receives them');
select pg_temp.delete_group('kept', 'big', false) \g /dev/null
select bag_eq($$select unnest(pg_temp.drain('big', 'kept'))$$, '{p1001:a,p1002:b}'::text[], 'also from a subscription that was kept');
select is(pg_temp.drain('big', 'later'), '{}', 'a group that registers after the step receives nothing old');
select queen.positions_apply_v1('[{"queue": "big", "partition": "p1001", "group": "g", "offset": null}]', p_leases => '{}');
select is(pg_temp.drain('big', 'g'), '{p1001:a}', 'a position returns to the start of the subscription');

select pg_temp.push('q', 'stored', '{s}'), pg_temp.push('q', 'acked', '{a,b}'), pg_temp.push('q', 'failed', '{f}') \g /dev/null
select pg_temp.pop('q', 'w', 1, 1, 'g', 'acked'), pg_temp.ack('q', 'w', 'a:completed', 'g', 'acked') \g /dev/null
select pg_temp.pop('q', 'w', 1, 1, 'g', 'failed'), pg_temp.ack('q', 'w', 'f:failed', 'g', 'failed') \g /dev/null
select pg_temp.set_clock_back();
select is(pg_temp.pop('q', 'w', 1, 1, 'g', 'stored'), 'stored:s', 'the step withholds no stored message');
select is(pg_temp.pop('q', 'w', 1, 1, 'g', 'acked'), 'acked:b', 'none behind an ack');
select is(pg_temp.pop('q', 'w', 1, 1, 'g', 'failed'), 'failed:f', 'and no retry');

-- The ack decides whether a retry pauses.
select pg_temp.configure('paused', '{"retryDelay": 3600000}') \g /dev/null
select pg_temp.push('paused', 'p', '{a}'), pg_temp.pop('paused', 'w', p_partition => 'p') \g /dev/null
select pg_temp.ack('paused', 'w', 'a:failed') \g /dev/null
select pg_temp.configure('paused', '{"retryDelay": 0}') \g /dev/null
select matches(pg_temp.pop('paused', 'w', p_partition => 'p'), '^wait', 'a pause also holds after retryDelay has become 0');

-- Removal while the consumers poll.
select pg_temp.pop('gone', 'w', p_mode => 'new'), pg_temp.pop('gone', 'w', p_group => 'all'), pg_temp.push_wide('gone', 600) \g /dev/null
select is(cardinality(pg_temp.drain('gone', 'g') || pg_temp.drain('gone', 'all', 'all')), 1200);
select pg_temp.upkeep();
select pg_temp.remove('gone', 'g');
select is(pg_temp.drain('gone', 'g'), '{}', 'a removed group in mode new receives no settled message again');
select pg_temp.remove('gone', 'all');
select is(pg_temp.pop('gone', 'w', 1, 1, 'all', 'p1600', p_auto => true), 'p1600:old', 'a group in mode all starts over at once');
select is(cardinality(pg_temp.drain('gone', 'all', 'all')), 599, 'and receives each message once');
select pg_temp.upkeep();
select is(pg_temp.drain('gone', 'all', 'all'), '{}', 'the cleanup leaves its new cursors alone');

select pg_temp.remove('gone', 'all'), pg_temp.remove('gone', 'g');
select is(pg_temp.pending('gone'), 600::bigint, 'everything is pending as soon as the last two groups are removed');
select pg_temp.upkeep();
select is(pg_temp.pending('gone'), 600::bigint, 'and after the cleanup');
select is((select count(*) from queen.log_consumers c join queen.log_catalog k on k.id = c.partition_id
           join queen.queues q on q.id = k.queue_id where q.name = 'gone'), 0::bigint, 'which leaves no cursor');

-- The names that begin with a move from the end to the start.
select pg_temp.push_each('names', array_agg(l || n), 'm') from generate_series(1, 260) as n, unnest('{a,B,C}'::text[]) as l \g /dev/null
select pg_temp.upkeep();
update queen.log_partitions set last_write_at = now() - interval '1 minute';
select pg_temp.pop('names', 'w', p_partition => 'none') \g /dev/null
select exists (select from pg_collation where collname = 'en-x-icu') as has_icu \gset
\if :has_icu
alter table queen.log_catalog alter column name type text collate "en-x-icu";
select is(cardinality(pg_temp.drain('names', 'g', 'all')), 780, 'a seeding goes on under another collation');
\else
select skip('this server was built without ICU');
\endif

select * from finish();
rollback;
