-- The bound of maxSize is never below a count: after writes that race with the count, and after random operations.
\ir ../sessions.psql
select no_plan();
select pg_temp.hurry();

create function pg_temp.id(p_queue text) returns uuid language sql as $$ select id from queen.queues where name = p_queue $$;
create function pg_temp.limit_to(p_queue text, p_size int) returns void language sql as $$
    select pg_temp.configure(p_queue, jsonb_build_object('maxSize', p_size)) $$;
create function pg_temp.bound(p_queue text) returns int language sql as $$ select queen.queue_size_v1(pg_temp.id(p_queue), 100000, true)::int $$;
create function pg_temp.recount(p_queue text) returns int language sql as $$
    select queen.queue_size_forget_v1(pg_temp.id(p_queue));
    select pg_temp.bound(p_queue) $$;

select pg_temp.limit_to('q', 100), pg_temp.push('q', 'p', '{a,b,c}'), pg_temp.pop('q', 'w', p_auto => true) \g /dev/null
select pg_temp.do('a', 'begin'), pg_temp.on('a', $$select pg_temp.push('q', 'p', '{d,e}')$$) \g /dev/null
select pg_temp.push('q', 'other', '{f}') \g /dev/null
select is(pg_temp.recount('q'), 1, 'a count does not see a write without the lock that is under way');
select is(pg_temp.recount('q'), 1, 'nor does the next');
select pg_temp.do('a', 'commit');
select is(pg_temp.bound('q'), 3, 'the bound has it after its commit');

select pg_temp.do('a', 'begin'), pg_temp.on('a', $$select queen.group_seek_v2('g', 'q', null, false, '2000-01-01', p_ids => '', p_offset => null)::text$$) \g /dev/null
select is(pg_temp.recount('q'), 3, 'the same goes for a seek');
select pg_temp.do('a', 'commit');
select is(pg_temp.bound('q'), 6, 'whose messages count after its commit');

select pg_temp.do('a', 'begin'), pg_temp.on('a', format('select queen.queue_size_forget_v1(%1$L)::text || queen.queue_size_v1(%1$L, 100, true)', pg_temp.id('q'))) \g /dev/null
select pg_temp.push('q', 'p', '{g}') \g /dev/null
select is(pg_temp.recount('q'), 7, 'a count does not wait for another that is being stored');
select pg_temp.do('a', 'commit');
select is(pg_temp.bound('q'), 7, 'and takes no addition from it');

select from queen.log_allocate_v1(queen.segments_by_id_v1(array[pg_temp.pid('q')], '{1}', array[pg_temp.hash('h')]), '{h}', null) \g /dev/null
select is(pg_temp.bound('q'), 8, 'a replay counts, which does not know the limit');

update queen.queue_sizes set unseen_from = '9000000000', unseen = '{}';
select pg_temp.push('q', 'p', '{i}') \g /dev/null
select is(pg_temp.bound('q'), 9, 'a count from another cluster is not continued');
select pg_temp.limit_to('small', 5), pg_temp.push('small', 'p', '{a}'), pg_temp.recount('small') \g /dev/null
update queen.queue_sizes set unseen_from = (pg_current_xact_id()::text::bigint + 1000000)::text::xid8 where queue_id = pg_temp.id('small');
select queen.queue_size_v1(pg_temp.id('small'), 4, true) \g /dev/null
select is_empty($$select from queen.queue_sizes where unseen_from > pg_current_xact_id() and queue_id = pg_temp.id('small')$$,
                'a small queue replaces it too, before this cluster reaches its transaction ids');
insert into queen.queue_additions values (pg_temp.id('small'), '5', 1);
update queen.queue_sizes set expires_at = now() where queue_id = pg_temp.id('small');
select pg_temp.bound('small') \g /dev/null
select is_empty($$select from queen.queue_additions where writer = '5'$$, 'an addition that it hid goes when the count expires');
update queen.queue_sizes set pending = 0, pushed = 0, expires_at = null, unseen_from = null, unseen = null;
select is(pg_temp.bound('q'), 9, 'nor is one of 1.1.0');

select pg_temp.limit_to('q', 0) \g /dev/null
select pg_temp.push('q', 'p', '{j}') \g /dev/null
select pg_temp.limit_to('q', 100) \g /dev/null
select cmp_ok((select max(expires_at - counted_at) from queen.queue_sizes), '=', '1 second', 'a new limit gets counts that expire soon');
select is(pg_temp.bound('q'), 10, 'which include what was pushed without a limit');

create function pg_temp.second_passes() returns void language sql as $$
    update queen.queue_sizes set expires_at = expires_at - interval '1 second' $$;
select pg_temp.push('late', 'p', '{a}') \g /dev/null
select pg_temp.do('a', 'begin'), pg_temp.on('a', $$select pg_temp.push('late', 'p', '{b,c}')$$) \g /dev/null
select pg_temp.limit_to('late', 100) \g /dev/null
select pg_temp.second_passes(), pg_temp.bound('late') \g /dev/null
select pg_temp.second_passes(), pg_temp.bound('late') \g /dev/null
select pg_temp.do('a', 'commit'), pg_temp.second_passes() \g /dev/null
select is(pg_temp.bound('late'), 3, 'and a slow write that began without the limit');
select cmp_ok(expires_at - counted_at, '>', '59 minutes', 'after which a count lasts') from queen.queue_size_stored_v1(pg_temp.id('late'));

select queen.label_subscribe_v1('walk', '', 'away', 'all', '') \g /dev/null
select pg_temp.limit_to('walk.ack', 100) \g /dev/null
select pg_temp.push('walk.ack', 'p', '{a,b,c}'), pg_temp.pop('walk.ack', 'w', p_auto => true) \g /dev/null
select is(pg_temp.bound('walk.ack'), 0, 'an absent group does not count');
select pg_temp.ack('walk.ack', '', 'a:completed', 'away') \g /dev/null
select is(pg_temp.bound('walk.ack'), 2, 'until it acks');

-- A present group has consumed three messages, and the stored count is 0.
create function pg_temp.consume(p_queue text, p_partition text default 'p') returns int language plpgsql as $$
begin
    perform pg_temp.push(p_queue, p_partition, '{a,b,c}');
    perform pg_temp.pop(p_queue, 'w', p_auto => true, p_mode => 'all');
    return pg_temp.recount(p_queue);
end $$;
create function pg_temp.holds(p_queue text, p_size int, p_what text) returns text language sql as $$
    select is(array[pg_temp.bound(p_queue), pg_temp.recount(p_queue)], array[p_size, p_size], p_what) $$;
select pg_temp.limit_to('walk.' || name, 100) from unnest('{letter,stream,clear}'::text[]) as name \g /dev/null
select pg_temp.configure('walk.nack', '{"profile": "jobs", "maxSize": 100}'), queen.job_partition_name_v1() as jobs \gset

select pg_temp.consume('walk.nack', :'jobs') \g /dev/null
select queen.log_cursors_ensure_v1(array[pg_temp.pid('walk.nack', :'jobs')], '{away}') \g /dev/null
select pg_temp.recount('walk.nack') \g /dev/null
select from queen.job_ack_v1(pg_temp.pid('walk.nack', :'jobs'), 'away', '', '{0}', pg_temp.hashes('{a}'), '{failed}', null, null) \g /dev/null
select pg_temp.holds('walk.nack', 3, 'or fails a job without a lease');

select pg_temp.consume('walk.letter') \g /dev/null
select queen.message_dead_letter_v3(gen_random_uuid(), pg_temp.pid('walk.letter'), 0, gen_random_uuid(), 'a', 'a', now(), 'broken', 'away', null, p_ids => '') \g /dev/null
select pg_temp.holds('walk.letter', 2, 'or gets a dead letter');

insert into queen.stream_queries (name, source_queue, config_hash) values ('s', 'walk.stream', '');
select pg_temp.consume('walk.stream') \g /dev/null
select queen.log_retention_cut_v1(pg_temp.pid('walk.stream'), 'infinity', null, 9) \g /dev/null
select queen.streams_claim_v2(id, 'away', to_jsonb(array[pg_temp.pid('walk.stream')]), 'claim', 60) from queen.stream_queries \g /dev/null
select pg_temp.push('walk.stream', 'p', '{d,e}'), pg_temp.pop('walk.stream', 'w', p_auto => true), pg_temp.recount('walk.stream') \g /dev/null
select queen.streams_ack_v1(pg_temp.pid('walk.stream'), 'away', 'claim', true, 1, true) \g /dev/null
select pg_temp.holds('walk.stream', 2, 'or acks what a stream has claimed');

select pg_temp.push('walk.clear', 'other', '{x}'), pg_temp.push('walk.clear', 'p', '{y}'), pg_temp.pop('walk.clear', 'w', 9, 9, p_auto => true, p_mode => 'all') \g /dev/null
select queen.log_cursors_ensure_v1(array[pg_temp.pid('walk.clear')], '{away}'), queen.group_seek_v2('away', 'walk.clear', 'other', true, null, p_ids => '', p_offset => null) \g /dev/null
select queen.queue_clear_v2('walk.clear', '', '', null, p_small => 0, p_counts => true) \g /dev/null
select pg_temp.consume('walk.clear') \g /dev/null
select queen.log_clear_v1(array[pg_temp.pid('walk.clear')], false, 100) \g /dev/null
select pg_temp.holds('walk.clear', 3, 'or a large clear reaches its cursor after a seek');

create function pg_temp.act(p_queue text, p_step int) returns text language plpgsql as $$
declare
    c_is_jobs constant boolean := p_queue like '%jobs';
    c_partition constant text := case when c_is_jobs then queen.job_partition_name_v1() else 'p' || floor(random() * 5) end;
    c_is_opening constant boolean := p_step <= 6; -- pushes and pops in turn, whatever this version's random() gives
    c_group constant text := case when c_is_opening then 'g0' else ('{g0,g1,away}'::text[])[1 + floor(random() * 3)] end;
    c_dice constant int := case when c_is_opening then 40 * ((p_step + 1) % 2) else floor(random() * 100) end;
begin
    case
    when c_dice < 25 then perform pg_temp.push(p_queue, c_partition, array['a' || p_step, 'b' || p_step]);
    when c_dice < 30 then perform queen.log_timers_store_v1(queen.segments_by_name_v1(array[p_queue], array[c_partition], '{1}', array[pg_temp.hash('t' || p_step)]), '{t}');
    when c_dice < 36 then perform pg_temp.pop(p_queue, 'w', 3, 2, c_group, p_mode => case c_group when 'g0' then 'all' else 'new' end);
    when c_dice < 52 then perform pg_temp.pop(p_queue, 'w', 99, 9, c_group, p_auto => true);
    when c_dice < 56 then perform pg_temp.expire(p_queue, c_group);
    when c_dice < 63 then perform queen.group_seek_v2(c_group, p_queue, case when random() < 0.5 and not c_is_jobs then c_partition end, random() < 0.5, '1970-01-01Z', p_ids => '', p_offset => null);
    when c_dice < 67 then perform queen.group_delete_v3(c_group, p_queue, random() < 0.7, true, 2); -- as from a large queue
    when c_dice < 71 then perform pg_temp.delete_group(c_group, p_queue, random() < 0.7);
    when c_dice < 75 then perform queen.log_retention_cut_v1(pg_temp.pid(p_queue, c_partition), 'infinity', null, 1);
    when c_dice < 77 then perform queen.queue_clear_v2(p_queue, '', '', null, p_small => 3, p_counts => true);
    when c_dice < 80 then perform queen.log_partitions_cleanup_v1(9, -1);
    when c_dice < 86 then
        perform queen.configure_v2('reader of ' || p_queue, jsonb_build_object('options', jsonb_build_object('from', case when random() < 0.5 then array[p_queue] end)),
                                   false, p_checked => true) where not c_is_jobs;
    when c_dice < 93 then perform queen.log_sweep_v1(3, 0);
    else perform pg_temp.upkeep();
    end case;
    return format('step %s, dice %s', p_step, c_dice);
end $$;

-- Every step begins with an exact bound. Returns how many ended with a higher one.
create procedure pg_temp.walk(p_queue text, p_steps int, inout p_above int default 0) language plpgsql as $$
declare
    v_where text;
    v_bound int;
    v_count int;
begin
    for i in 1 .. p_steps loop
        v_where := pg_temp.act(p_queue, i);
        commit;
        v_bound := pg_temp.bound(p_queue);
        v_count := pg_temp.recount(p_queue);
        assert v_bound >= v_count, format('%s: %s is below %s after %s', p_queue, v_bound, v_count, v_where);
        p_above := p_above + (v_bound > v_count)::int;
        commit;
    end loop;
end $$;

select setseed(0.19), pg_temp.limit_to('walk.ordered', 100000), pg_temp.configure('walk.jobs', '{"profile": "jobs", "maxSize": 100000}') \g /dev/null
call pg_temp.walk('walk.ordered', pg_temp.sized(150, 3000)) \gset
select cmp_ok(:p_above, '>', 3, 'the bound holds in an ordered queue, also where it is no count');
call pg_temp.walk('walk.jobs', pg_temp.sized(80, 1500)) \gset
select cmp_ok(:p_above, '>', 1, 'and in a job queue');

select * from finish();
