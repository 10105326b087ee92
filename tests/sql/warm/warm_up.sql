-- After warm_session_v1, a lane's usual calls make no plan that reads a table. It leaves nothing, and waits for nobody.
\ir ../sessions.psql
select no_plan();

select ok(queen.warm_session_v1('pop') and pg_current_xact_id_if_assigned() is null, 'no queue, so no write');

select pg_temp.configure('j', '{"profile": "jobs"}'), pg_temp.push('j', queen.job_partition_name_v1(), '{a}'),
       pg_temp.push('q', 'p', '{a}'), pg_temp.pop('j', 'w'), pg_temp.pop('q', 'w'),
       pg_temp.ack('q', 'w', 'a:completed') \g /dev/null

-- In order. %1$L has the job partition, %2$L the ordered one, and %3$L and %4$L a new hash each.
create temp table calls (place serial, lane text, sql text);
insert into calls (lane, sql) values
    ('push', $$take = 1 from queen.log_push_lease_v1(queen.segments_by_id_v1(%1$L, '{1}', %3$L), '{x}', null,
                                                     '{g}', '{1}', '{0}', '{w}', p_jobs => '{1}')$$),
    ('push', $$take = 1 from queen.log_push_lease_v1(queen.segments_by_id_v1(%2$L, '{1}', %3$L), '{x}', null,
                                                     '{g}', '{1}', '{0}', '{w}')$$),
    ('push', $$true from queen.log_allocate_v1(queen.segments_by_id_v1(%1$L, '{1}', %3$L), '{x}', null)$$),
    ('push', $$true from queen.log_allocate_v1(queen.segments_by_id_v1(%1$L, '{1}', %3$L), '{x}', null)$$),
    ('push', $$status = 1 from queen.log_push_multi_v1(queen.segments_by_name_v1('{q}', '{p}', '{1}', %4$L), '{x}', null, false,
                                                       p_tell => 100, p_unlimited => true)$$),
    ('flusher', $$released from queen.log_ack_multi_v2(%2$L, '{g}', '{w}', '{1}', '{1}', '{0}')$$),
    ('flusher', $$true from queen.job_complete_v1('{1}', %1$L, '{g}', '{w}', '{""}', '{1}', %3$L)$$),
    ('pop', $$ready = %1$L from queen.log_pop_ready_v1('{j}', '{g}', 100, '{-infinity}')$$),
    ('pop', $$take = 1 from queen.log_pop_multi_v1('{j}', '{null}', '{g}', '{1}', '{1}', '{0}', '{w}', '{f}', '{all}',
                                                   '{""}', p_most_bytes => 9999, p_one_job => true)$$),
    ('pop', $$take = 1 from queen.log_pop_multi_v1('{j}', '{null}', '{g}', '{5}', '{5}', '{0}', '{w}', '{f}', '{all}',
                                                   '{""}')$$),
    ('pop', $$take = 1 from queen.log_pop_batch_v1('{1}', %2$L, '{g}', '{5}', '{0}', '{w}', '{f}', '{q}')$$),
    ('ack', $$outcome = 'postponed'
              from queen.job_ack_v1((%1$L::uuid[])[1], 'g', 'w', '{2}', %3$L, '{failed}', null, null)$$),
    ('ack', $$queen.log_ack_by_hash_v1((%2$L::uuid[])[1], 'g', 'w', %4$L, '{failed}') -> 'leaseReleased' = 'true'$$);

create function pg_temp.contents() returns text language sql as $$
    select md5(string_agg(query_to_xml(format('select t::text from %s t order by 1', c.oid::regclass),
                                       false, false, '')::text, '' order by c.oid))
    from pg_class c where c.relnamespace = 'queen'::regnamespace and c.relkind = 'r' $$;

-- The small look-up of job_letters_are_rewound_v1 needs a leased job, which would cost the flusher far more.
create function pg_temp.plans(p_session text) returns text[] language sql as $$
    select pg_temp.on(p_session, $q$select array(select ident from pg_backend_memory_contexts
        where name = 'CachedPlan' and ident ~ '(from|update|into) queen\.' and ident !~ 'rewound_for')$q$)::text[] $$;

create function pg_temp.check_lane(p_lane text, p_url text) returns setof text language plpgsql as $$
declare
    c_contents constant text := pg_temp.contents();
    v_plans text[];
begin
    perform dblink_connect(p_lane, p_url), dblink_exec(p_lane, 'set jit = off');
    return next is(pg_temp.on(p_lane, format('select queen.warm_session_v1(%L)', p_lane)), 't', p_lane || ' warms up');
    return next is(pg_temp.contents(), c_contents, 'and changes no row');
    return next is(pg_temp.on(p_lane, $q$select setting = reset_val from pg_settings
                                         where name = 'synchronous_commit'$q$), 't', 'nor the level of later commits');
    v_plans := pg_temp.plans(p_lane);
    return next isnt(v_plans, '{}', 'it has plans');
    return query
    select is(pg_temp.on(p_lane, format('select ' || c.sql, array[pg_temp.pid('j', queen.job_partition_name_v1())],
                                        array[pg_temp.pid('q')], pg_temp.hashes('{b}'), pg_temp.hashes('{c}'))),
              't', 'call ' || c.place)
    from calls c where c.lane = p_lane order by c.place;
    return next is(array(select unnest(pg_temp.plans(p_lane)) except select unnest(v_plans)), '{}', 'none is new');
end $$;
select pg_temp.check_lane(lane, :'url') from unnest('{push,flusher,pop,ack}'::text[]) as lane;

select pg_temp.do('a', 'begin'), pg_temp.on('a', 'select 1 from queen.queues, queen.log_groups, queen.log_partitions,
                                                                queen.log_consumers for update') \g /dev/null
select is(pg_temp.on(lane, format('select queen.warm_session_v1(%L)', lane)), 't', lane || ' needs no existing row')
from unnest('{push,flusher,pop,ack}'::text[]) as lane;
select pg_temp.do('a', 'lock queen.log_segments') \g /dev/null
select is(pg_temp.on('push', $$select queen.warm_session_v1('push')$$), 'f', 'it gives way to the lock of a table');
select pg_temp.do('a', 'rollback') \g /dev/null

select * from finish();
