-- A subscription by labels or by a seek, beside the creation of a queue and the group's deletion.
-- `set constraints` runs the trigger early, which holds a session in the middle of its commit.
\ir ../sessions.psql
select no_plan();

create function pg_temp.discover(p_namespace text) returns text language sql as $$
    select format($q$select coalesce(convert_from(blob, 'UTF8'), 'again in ' || retry_after_ms, 'none')
                     from queen.log_pop_discover_v1(%L, '', 'g', 9, 9, 60, 'w', true, 'new', '', p_conflate => null, p_width => null, p_most_bytes => null, p_cut_bytes => null, p_chosen => null, p_retry_width => 1, p_queues => null, p_skipped => null)$q$,
                  p_namespace) $$;
create function pg_temp.push_to(p_queue text) returns text language sql as $$
    select format($q$select pg_temp.push(%L, 'p', '{m}')$q$, p_queue) $$;
create function pg_temp.groups(p_queue text) returns text language sql as $$
    select coalesce(string_agg(member.consumer_group, ' '), '')
    from queen.log_groups member join queen.queues queue on queue.id = member.queue_id
    where queue.name = p_queue $$;
-- These sessions wait for each other for as long as the machine needs.
alter function queen.label_subscribe_v1 reset lock_timeout;

select pg_temp.do('a', 'begin'), pg_temp.on('a', pg_temp.push_to('slow.q'));
select is(pg_temp.on('b', pg_temp.discover('slow')), 'none', 'a first pop does not wait for a push');
select pg_temp.do('a', 'commit');
select is(pg_temp.groups('slow.q'), 'g', 'whose queue finds the subscription at its commit');

select pg_temp.do('a', 'begin'), pg_temp.on('a', pg_temp.push_to('early.q'));
select pg_temp.do('a', 'set constraints all immediate'), pg_temp.send('b', pg_temp.discover('early'));
select ok(pg_temp.blocked('b'), 'a first pop waits for a queue that is being committed');
select pg_temp.do('a', 'commit');
select is(pg_temp.fetch('b'), 'again in 0', 'and is told to look again');
select pg_temp.on('b', pg_temp.discover('early'));
select is(pg_temp.groups('early.q'), 'g', 'which registers it');

select pg_temp.do('b', 'begin'), pg_temp.on('b', pg_temp.discover('late'));
select pg_temp.send('a', pg_temp.push_to('late.q'));
select ok(pg_temp.blocked('a'), 'a new queue waits for a subscription that is being made');
select pg_temp.send('c', $$select pg_temp.push('slow.q', 'born', '{m}')$$);
select is(pg_temp.blocked('c'), false, 'a push to an existing queue does not');
select pg_temp.do('b', 'commit'), pg_temp.fetch('a'), pg_temp.fetch('c');
select is(pg_temp.pop('late.q', 'w'), 'p:m', 'the group gets the message');
select is((select subscription_mode from queen.consumer_groups_metadata
           where queue_id = (select id from queen.queues where name = 'late.q')), 'new', 'by its subscription');

select pg_temp.do('a', 'begin'), pg_temp.on('a', pg_temp.push_to('late.first'));
select pg_temp.do('a', 'set constraints all immediate');
select pg_temp.send('b', $$select pg_temp.delete_group('g', null, true)::text$$);
select ok(pg_temp.blocked('b'), 'a deletion waits for a queue that is registering the group');
select pg_temp.do('a', 'commit'), pg_temp.fetch('b');
select is(pg_temp.groups('late.first'), '', 'and then removes it there too');

select pg_temp.on('b', pg_temp.discover('late'));
select pg_temp.do('b', 'begin'), pg_temp.on('b', $$select pg_temp.delete_group('g', null, true)::text$$);
select pg_temp.send('a', pg_temp.push_to('late.second'));
select is(pg_temp.blocked('a'), false, 'a new queue does not wait for a deletion');
select pg_temp.do('b', 'commit'), pg_temp.fetch('a');
select is(pg_temp.groups('late.second'), '', 'and does not get its group');

-- A partition that is born beside a seek gets no cursor from either.
select pg_temp.on('a', pg_temp.push_to('sought'));
select pg_temp.do('a', 'begin'), pg_temp.on('a', $$select pg_temp.push('sought', 'born', '{beside}')$$);
select pg_temp.on('b', $$select queen.group_seek_v2('g', 'sought', null, false, '1970-01-01Z', p_ids => '', p_offset => null)::text$$);
select pg_temp.do('a', 'commit');
select queen.log_group_register_v1(array[id], '{g}', '{new}', '{""}', null) from queen.queues where name = 'sought';
select is(pg_temp.pop('sought', 'w', 9, 1, 'g', 'born'), 'born:beside', 'it starts where the seek went');

alter function queen.label_subscribe_v1 set lock_timeout = '1s';
select * from finish();
