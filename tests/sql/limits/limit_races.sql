-- maxConcurrency and rateLimit across sessions, and under an open snapshot.
\ir ../sessions.psql
select no_plan();

select pg_temp.configure('q', '{"maxConcurrency": 1}'), pg_temp.configure('r', '{"rateLimit": {"messages": 3, "perSeconds": 3600}}') \g /dev/null
select pg_temp.push(q, p, '{a,b}') from unnest('{q,r,other}'::text[]) with ordinality as u (q, n), unnest('{p,p2,p3}'::text[]) as p order by n \g /dev/null
select pg_temp.pop(q, 'w', p_partition => 'none') from unnest('{q,r,other}'::text[]) as q \g /dev/null

select pg_temp.do('a', 'begin') \g /dev/null
select is(pg_temp.on('a', $$select pg_temp.pop(q, 'w', p_partition => 'p') from unnest('{q,r}'::text[]) as q$$), 'p:a,b p:a,b',
          'two claims have not committed');
select is(pg_temp.rows($$select queue, take, retry_after_ms from queen.log_pop_multi_v1('{q,r,other}', '{p2,p2,p2}', '{g,g,g}', '{9,9,9}',
              '{1,1,1}', '{0,0,0}', '{a,b,c}', '{f,f,f}', '{all,all,all}', '{"","",""}')$$),
          '(q,,20) (r,,20) (other,2,)', 'others of their groups look again soon, and keep no other queue waiting');
update queen.queues set namespace = 'n';
select is((select queue from queen.log_pop_discover_v1('n', '', 'g', 1, 1, 0, 'w', false, 'all', '', p_conflate => null, p_width => null, p_most_bytes => null, p_cut_bytes => null, p_chosen => null, p_retry_width => 1, p_queues => null, p_skipped => null)), 'other', 'nor a discovery pop');
select pg_temp.do('a', 'commit') \g /dev/null
select alike(pg_temp.pop('q', 'w2'), 'wait %', 'then the place is taken');
select is(pg_temp.pop('r', 'w2', p_partition => 'p2'), 'p2:a', 'and the rate has one message left');

-- A renewal has found the lease live and holds the cursor. The lease then runs out before the renewal commits.
select pg_temp.expire('q') \g /dev/null
select pg_temp.do('a', 'begin'), pg_temp.do('a', $$update queen.log_consumers set lease_expires_at = now() + interval '1 hour'
                                                   where partition_id = pg_temp.pid('q')$$) \g /dev/null
select is(pg_temp.pop('q', 'w2', p_partition => 'p2'), 'wait 20', 'a lease that may be renewed keeps its place');
select pg_temp.do('a', 'rollback') \g /dev/null
select is(pg_temp.pop('q', 'w2', p_partition => 'p2'), 'p2:a,b', 'until it is known to have expired');

select pg_temp.expire('q'), pg_temp.do('a', 'begin'), pg_temp.on('a', $$select 'held' from queen.log_groups for no key update$$) \g /dev/null
select is(pg_temp.pop('q', 'w3', p_partition => 'p3'), 'p3:a,b', 'a lone claim is served while the group is being seeded');
select pg_temp.do('a', 'rollback') \g /dev/null

select pg_temp.do('c', 'begin'), pg_temp.on('c', $$select pg_temp.pop('other', 'w') from generate_series(1, 3)$$) \g /dev/null
select is((select count(*) from pg_locks l join pids using (pid)
           where name = 'c' and (l.locktype = 'advisory' or l.relation = 'queen.group_usage'::regclass
                                 or (l.relation = 'queen.log_groups'::regclass and l.mode <> 'AccessShareLock'))), 0::bigint,
          'claims without a limit take none of its locks');
select pg_temp.do('c', 'rollback') \g /dev/null

-- What the keeper finds for polls that have missed their wake-up.
create function pg_temp.reopened(p_sql text) returns text language plpgsql as $$
declare c_since constant timestamptz := clock_timestamp();
begin
    perform pg_temp.on('b', p_sql);
    return (select string_agg(concat_ws(':', queue, consumer_group), ' ') from queen.log_recent_room_v1(c_since));
end $$;
select is(pg_temp.reopened(s.sql), s.found, s.what)
from (values ($$select pg_temp.ack('q', 'w3', 'b:completed', p_partition => 'p3')$$, 'q:g', 'an ack that frees the last place'),
             ($$select pg_temp.configure('other', '{"paused": true, "maxConcurrency": 2}')::text$$, null, 'not a new restriction'),
             ($$select pg_temp.configure('other', '{"paused": false}')::text$$, 'other', 'a resumed queue'),
             ($$select pg_temp.configure('other', '{"maxConcurrency": 3}')::text$$, 'other', 'a raised limit'),
             ($$select pg_temp.configure('r', '{"rateLimit": null}')::text$$, 'r', 'a removed rate'),
             ($$select queen.group_pause_v1('g', 'r', true, p_dry_run => false)::text$$, null, 'not a paused group'),
             ($$select queen.group_pause_v1('g', 'r', false, p_dry_run => false)::text$$, 'r', 'a resumed one')) as s (sql, found, what);

select pg_temp.configure('busy', '{"maxConcurrency": 1, "rateLimit": {"messages": 100000, "perSeconds": 3600}}'),
       pg_temp.push('busy', 'p', array_fill('m'::text, '{1000}')) \g /dev/null
select pg_temp.do('a', 'begin isolation level repeatable read'), pg_temp.on('a', 'select 1::text') \g /dev/null
create function pg_temp.blocks(p_pops int) returns bigint language plpgsql as $$
declare
    c_count constant text := $q$select sum(pg_stat_get_xact_blocks_fetched(oid)) from pg_class where relname like 'group\_usage%'$q$;
    v_before bigint;
    v_after bigint;
begin
    perform pg_temp.pop('busy', 'w', 1, p_auto => true) from generate_series(1, p_pops);
    execute c_count into v_before;
    assert pg_temp.pop('busy', 'w', 1, p_auto => true) = 'p:m';
    execute c_count into v_after;
    return v_after - v_before;
end $$;
select pg_temp.blocks(3) as young \gset
select cmp_ok(pg_temp.blocks(200), '<=', 2 * :young::bigint, 'a claim does not read the old versions of the usage');
select pg_temp.do('a', 'rollback') \g /dev/null

select (queen.queue_delete_v2('busy', null, null, null, p_force => false)).existed \g /dev/null
select is((select count(*) from queen.group_usage where queue_id not in (select id from queen.queues)), 0::bigint, 'the usage goes with its queue');

select * from finish();
