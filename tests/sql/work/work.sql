-- The work list: what enters and leaves it, cursors that are made late, and queues that go in steps.
begin;
\ir ../helpers.psql
select no_plan();

select pg_temp.pop('q', 'w'), pg_temp.pop('q', 'w', p_group => 'h'), pg_temp.push('q', 'a', '{1}'), pg_temp.push('q', 'b', '{2}');
select is(pg_temp.listed('q'), 'a a:g a:h b b:g b:h', 'a push lists its partition for every group');
select is(pg_temp.pop('q', 'w', 9, 9, p_auto => true), 'a:1 b:2');
select pg_temp.upkeep();
select is(pg_temp.listed('q'), 'a a:g a:h b b:g b:h', 'a partition that was just written stays');
select pg_temp.age('q', 'a', '1 minute'), pg_temp.upkeep();
select is(pg_temp.listed('q'), 'a a:h b b:g b:h', 'a quiet one leaves the lists of the groups that have finished it');
select pg_temp.hurry(), pg_temp.pop('q', 'w', 1, 1, 'h', 'a', p_auto => true), pg_temp.pop('q', 'w', 1, 1, 'h', 'b'), pg_temp.upkeep();
select is(pg_temp.listed('q'), 'b b:h', 'a leased batch stays');
select pg_temp.ack('q', 'w', '2:completed', 'h', 'b'), pg_temp.upkeep();
select is(pg_temp.listed('q'), 'none', 'until it is acked');

select pg_temp.push('q', 'b', '{3}');
select is(pg_temp.pop('q', 'w', p_auto => true), 'b:3', 'a later push is found');
select (queen.group_seek_v2('g', 'q', 'a', false, '1970-01-01Z', p_ids => '', p_offset => null)).cursors from generate_series(1, 1);
select is(pg_temp.pop('q', 'w', p_auto => true), 'a:1', 'and so is a partition after a seek back');
select (queen.group_seek_v2('g', 'q', 'a', false, '1970-01-01Z', p_ids => '', p_offset => null)).cursors;
select is(pg_temp.pop('q', 'w', 9, 9), 'a:1', 'a partition that is listed twice is served once');
select pg_temp.upkeep();
select is((select count(*) from queen.log_work where partition_id = pg_temp.pid('q', 'a')), 2::bigint, 'and its rows are merged');

-- The lease of a stream claim covers no message, and is found without its partitions.
select pg_temp.ack('q', 'w', '1:completed', 'g', 'a'), pg_temp.upkeep();
insert into queen.stream_queries (name, source_queue, config_hash) values ('s', 'q', '');
select queen.streams_claim_v2(id, 'g', to_jsonb(array[pg_temp.pid('q', 'a')]), 'claim', 60), pg_temp.upkeep() from queen.stream_queries;
select is((select renewed from queen.log_renew_lease_v2('claim', 60, p_partition_ids => null)), 1, 'a stream claim in a resting partition can be renewed');

-- A queue that takes several steps to seed.
create function pg_temp.depth(p_group text) returns int language sql as $$
    select (queen.queue_depth_v1('big', p_group, 1, 0)::json ->> 'pending')::int $$;
create function pg_temp.made(p_group text) returns bigint language sql as $$
    select count(*) from queen.log_consumers where consumer_group = p_group $$;
select pg_temp.push_wide('big', 1600), pg_temp.upkeep();
update queen.log_partitions set last_write_at = now() - interval '1 minute';
select is(pg_temp.depth(''), 1600, 'without a group, resting messages are pending');

select is(pg_temp.pop('big', 'w', p_group => 'new', p_mode => 'new'), 'wait 100', 'a first pop in mode new does not wait for the seeding');
select pg_temp.push('big', 'p2600', '{fresh}');
select is(pg_temp.pop('big', 'w', 9, 9, 'new', p_auto => true), 'p2600:fresh', 'a push meanwhile is delivered at once');
select pg_temp.upkeep();
select is(pg_temp.made('new'), 1::bigint, 'the group has a cursor only where it had something to read');
select is(array[pg_temp.depth(''), pg_temp.depth('new'), pg_temp.depth('nobody')], '{0,0,1601}', 'the others count as being at the end');
select is(queen.groups_list_v2('big', 'new', '', '', 9, 0, false)::json -> 0 ->> 'partitionCursors', '1600', 'also in the list of groups');
select is(json_array_length(queen.group_detail_v1('new', 20, 0)::json -> 'big' -> 'partitions'), 20, 'and on the page of the group');
select is(queen.log_retention_end_v1(pg_temp.pid('big', 'p1500'), null, 'infinity', 9), 0::bigint, 'and for retention');
select queen.group_subscription_v1('new', '2000-01-01Z'), pg_temp.push('big', 'p1500', '{later}');
select is(pg_temp.pop('big', 'w', 9, 9, 'new', p_auto => true), 'p1500:later', 'a changed subscription does not move them');

select is(pg_temp.pop('big', 'w', 1, 1, 'all', p_auto => true) ~ '^p\d+:old$', true, 'a first pop in mode all is served from the first step');
select cmp_ok(pg_temp.made('all'), '<', 700::bigint, 'which is bounded');
select is(array[pg_temp.depth(''), pg_temp.depth('all')], '{1601,1601}', 'what is not seeded yet is pending');
select is(queen.log_retention_end_v1(pg_temp.pid('big', 'p2599'), null, 'infinity', 9), null, 'and is kept by retention');
select is(pg_temp.pop('big', 'w', 1, 1, 'all', 'p2599', p_auto => true), 'p2599:old', 'a pop by name makes its cursor');
select is((queen.message_dead_letter_v3(gen_random_uuid(), pg_temp.pid('big', 'p2598'), 0, null, 'old', '1', now(), 'no', 'all', null, p_ids => '')).refusal, null,
          'and so does a dead letter by request');
select is(pg_temp.ack('big', '', 'old:completed', 'all', 'p2597'), 'done acked=1', 'and an ack without a lease');
create function pg_temp.drain(p_group text) returns int language plpgsql as $$
declare v_answer text; v_count int := 0;
begin
    loop
        v_answer := pg_temp.pop('big', 'w', 1000, 250, p_group, p_auto => true);
        exit when v_answer = 'nothing';
        v_count := v_count + case when v_answer like 'wait%' then 0 else cardinality(regexp_split_to_array(v_answer, '[ ,]')) end;
    end loop;
    return v_count;
end $$;
select is(pg_temp.drain('all'), 1598, 'pops alone finish the seeding');
select cmp_ok((select count(*) from queen.log_work w join queen.log_groups g on g.id = w.group_id where g.consumer_group = 'all'), '<', 700::bigint,
              'and keep their list short');

-- Neither a seek nor the deletion of a group makes every partition active.
create function pg_temp.active() returns bigint language sql as $$
    select count(*) from queen.queues q, queen.log_active_v1(q.id) where q.name = 'big' $$;
select pg_temp.upkeep();
select is((queen.group_seek_v2('new', 'big', null, true, null, p_ids => '', p_offset => null)).cursors, 1600::bigint, 'a seek counts all partitions');
select is(array[pg_temp.made('new'), pg_temp.active()], '{2,0}', 'but makes no cursor that would stand where it stood');
select is(pg_temp.delete_group('all', 'big', true)::text || pg_temp.active(), '(1600,1)0', 'a deleted group leaves the partitions at rest');
select pg_temp.upkeep();
select is((select consumed from queen.queue_load_v1(array(select id from queen.queues where name = 'big'))), 2::bigint, 'and a walk counts them again');
select (queen.group_seek_v2('unregistered', 'big', null, true, null, p_ids => '', p_offset => null)).cursors;
select is(pg_temp.listed('big') ~ 'p2000:unregistered', false, 'finished cursors of a seek stay out of the group''s list');
select is(pg_temp.depth('unregistered'), 0, 'and count at once');
select is(pg_temp.delete_group('new', 'big', true)::text, '(1600,1)', 'a deletion counts the cursors that were not made');

-- A clear takes bounded steps.
select pg_temp.push('big', 'p1002', array['m' || n]) from generate_series(1, 150) as n \g /dev/null
select is(queen.queue_clear_v2('big', '', '', 10, p_counts => true)::text ~ '^\(100,p100\d,\d+\)$', true, 'a step of a clear stops within a partition that has many segments');
select is((with recursive steps (cleared, next) as (
               select 100::bigint, ''
               union all
               select c.cleared, c.next from steps s, queen.queue_clear_v2('big', '', s.next, 100, p_counts => true) as c where s.next is not null)
           select sum(cleared) || ' in ' || count(*) - 1 from steps), '1752 in 16', 'the steps add up');
select pg_temp.upkeep();
select is(pg_temp.rows($$select partitions, total, pending, dead from queen.queue_load_v1(array(select id from queen.queues where name = 'big'))$$),
          '(1600,0,0,1)', 'nothing is left but the dead letter');

create temp table last as select p.* from queen.log_partition_v1(pg_temp.pid('big', 'p2600')) as p;
select ok((queen.queue_delete_v2('big', null, null, null, p_force => false)).existed);
select is((select count(*) from queen.log_catalog where queue_id = (select queue_id from last)), 1600::bigint, 'a deletion leaves the partitions to the keeper');
select is((select count(*) from last, queen.log_allocate_v1(pg_temp.with_vouch(queen.segments_by_id_v1(array[id], '{1}', array[pg_temp.hash('x')]), '{0}', array[last_offset], array[last_created_at]), '{x}', null)),
          0::bigint, 'they take no push by id');
select is((select queen.scope_owns_v1(id) from last), false, 'and belong to nobody');
select is(pg_temp.push('big', 'p2600', '{again}'), 'queued 0', 'the name starts anew');
do $$ begin while queen.log_deleted_purge_v1(1000, 200) > 0 loop end loop; end $$;
select pg_temp.upkeep();
select is(pg_temp.rows($$select (select count(*) from queen.log_partitions), (select count(*) from queen.log_catalog), (select count(*) from queen.log_dlq),
                                (select count(*) from queen.log_consumers), (select count(*) from queen.log_deleted_queues),
                                (select count(*) from queen.log_totals t join last using (queue_id)),
                                (select count(*) from queen.log_work w join last using (queue_id))$$), '(3,3,0,4,0,0,0)', 'the keeper removes the rest');

select * from finish();
rollback;
