-- A pop finds nothing only if nothing is ready. 'wait 0' makes the worker look again, and any longer wait may end it.
\ir ../sessions.psql
select no_plan();

create or replace function queen.log_seed_step_v1() returns int language sql immutable as 'select 5';
create function pg_temp.seed(p_queue text) returns text language sql as $$
    select format('select sum(queen.log_group_seed_v1(%s))::text from generate_series(1, 9)',
                  queen.log_group_id_v1(q.id, 'g'))
    from queen.queues q where q.name = p_queue $$;
create function pg_temp.count(p_served text) returns int language sql as $$
    select cardinality(string_to_array(p_served, ':')) - 1 $$;

select pg_temp.push_wide('all', 20), pg_temp.push_wide('new', 20);
update queen.log_partitions set last_write_at = now() - interval '1 minute';

-- The keeper's last step commits while the pop reads about the seeding.
select pg_temp.count(pg_temp.pop('all', 'w', 99, 99, p_auto => true)) as first \gset
select pg_temp.do('a', 'begin'), pg_temp.on('a', pg_temp.seed('all'));
select is(pg_temp.on('b', $$select pg_temp.pop('all', 'w')$$), 'wait 0', 'a pop does not block behind a seeding');
select pg_temp.do('a', 'lock table queen.log_walks'), pg_temp.send('b', $$select pg_temp.pop('all', 'w')$$);
select ok(pg_temp.blocked('b'), 'the next pop is stopped halfway');
select pg_temp.do('a', 'commit');
select matches(pg_temp.fetch('b'), '^wait 2?0$', 'it looks again if the seeding ends meanwhile');
select is(:first + pg_temp.count(pg_temp.pop('all', 'w', 99, 99, p_auto => true)), 20, 'and then gets the rest');
select is(pg_temp.pop('all', 'w'), 'nothing', 'after which nothing is pending');

-- A push to an active partition does not list it, so only the seeding finds that message.
select pg_temp.pop('new', 'w', p_mode => 'new', p_partition => 'none');
select min(k.name) as unseeded from queen.log_catalog k
where not exists (select from queen.log_cursor_v1(k.id, 'g')) \gset
select pg_temp.push('new', :'unseeded', '{m}');
select pg_temp.do('a', 'begin'), pg_temp.on('a', pg_temp.seed('new'));
select is(pg_temp.pop('new', 'w'), 'wait 0', 'a group that wants only new messages looks again too');
select pg_temp.do('a', 'commit');
select is(pg_temp.pop('new', 'w'), :'unseeded' || ':m', 'and gets its message');

select pg_temp.pop('locked', 'w');
select pg_temp.push_wide('locked', 203);
select pg_temp.do('a', 'begin'), pg_temp.on('a', $$select pg_temp.pop('locked', 'frozen', 200, 200)$$) \g /dev/null
select is(pg_temp.count(pg_temp.pop('locked', 'w')), 1, 'a pop passes any number of locked cursors');
select is(pg_temp.count(pg_temp.pop('locked', 'w', 0, 0)), 1, 'with autopilot too');
select pg_temp.configure('locked', '{"maxConcurrency": 1000}');
select is(pg_temp.count(pg_temp.pop('locked', 'w')), 1, 'and under a limit');
select is(pg_temp.pop('locked', 'w'), 'wait 20', 'it ends when only locked ones are left');
select pg_temp.do('a', 'rollback');

select * from finish();
