-- Definitions lock a bare job queue in the order of the ids, like any other queue.
\ir ../sessions.psql
select no_plan();

-- The names are in the opposite order. `bare` is as a spooled job leaves it.
insert into queen.queues (id, name, lease_scope, unconfigured)
values ('00000000-0000-0000-0000-000000000001', 'defined', 'message', null),
       ('00000000-0000-0000-0000-000000000002', 'bare', 'message', true);

select pg_temp.do('a', 'begin'),
       pg_temp.on('a', $$select name from queen.queues where name = 'defined' for key share$$) \g /dev/null
select pg_temp.send('b', $$select string_agg(queue_name, ' ')
                           from queen.definitions_apply_v1('{bare,defined}', array['{}', '{}'], '{}')
                           where kind = 'queue'$$) \g /dev/null
select ok(pg_temp.blocked('b'), 'the call waits for the first queue');
select ok(pg_temp.free('queues', $$name = 'bare'$$), 'it does not hold the second yet');
select pg_temp.do('a', 'commit') \g /dev/null
select is(pg_temp.fetch('b'), 'bare', 'it then sets up the bare queue');

select * from finish();
