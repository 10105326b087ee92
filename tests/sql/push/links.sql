-- The sources of links: which segments come back, and what finding them costs.
\ir ../helpers.psql
select no_plan();
set track_functions = 'all';

create function pg_temp.tenant() returns text language sql as $$ select '11111111-1111-1111-1111-111111111111' $$;
create function pg_temp.theirs() returns text language sql as $$ select rpad(pg_temp.tenant(), 513, '.') || 'q' $$;
select pg_temp.push('q', 'p', '{a,b}'), pg_temp.push('q', 'p', '{c}'), pg_temp.push('q', 'other', '{x}'),
       pg_temp.push(pg_temp.theirs(), 'p', '{secret}'), pg_temp.push_wide('wide', 500),
       pg_temp.push('long', 'p', array(select 'm' || n from generate_series(1, 500) as n)) \g /dev/null

-- A row is '0:a,b' with a blob, '0' without one, and '-' for a missing source.
create function pg_temp.sources(p_ids uuid[], p_queues text[], p_partitions text[], p_offsets bigint[]) returns text language sql as $$
    select string_agg(concat_ws(':', coalesce(s.base_offset::text, '-'), convert_from(s.blob, 'UTF8')), ' ' order by s.ordinality)
    from queen.link_sources_v1(p_ids, p_queues, p_partitions, p_offsets) with ordinality as s $$;

select is(pg_temp.sources('{}', '{q,q,q,q,q,q,q,none,q}', '{p,p,p,p,other,p,none,p,p}', '{0,3,1,2,0,1,0,0,0}'),
          '0:a,b - 0 2:c 0:x 0:a,b - - 0', 'a row for each link in order, with a blob where the segment changes');
select is(pg_temp.sources(array[pg_temp.pid('q'), pg_temp.pid('q', 'other'), gen_random_uuid()], '{NULL,q,NULL}', '{NULL,p,NULL}', '{0,1,0}'),
          '0:a,b 0 -', 'an id counts only without a queue');
select is(pg_temp.sources(array[pg_temp.pid('q'), pg_temp.pid(pg_temp.theirs())], array[null, null, pg_temp.theirs()], '{NULL,NULL,p}', '{0,0,0}'),
          '0:a,b - -', 'a foreign partition is missing, by id and by name');

select pg_temp.push('large', 'p', array[repeat(n::text, 9 << 20)]) from generate_series(1, 3) as n \g /dev/null
select is((select count(*) from queen.link_sources_v1('{}', array_fill('large'::text, '{4}'), '{p,p,p,p}', '{0,1,1,2}')),
          3::bigint, 'the rows end before the first segment beyond 16 MiB');

create function pg_temp.calls() returns bigint language sql as $$
    select coalesce(sum(calls), 0) from pg_stat_xact_user_functions where schemaname = 'queen' and funcname like 'scope%' $$;
create function pg_temp.scans() returns bigint language sql as $$
    select sum(seq_scan + idx_scan) from pg_stat_xact_user_tables where relname in ('queues', 'log_catalog', 'log_partitions') $$;

-- What links to the first messages of a queue cost, in calls of the scope's functions and in scans for partitions.
create function pg_temp.cost(p_queue text, p_count int, p_by_name boolean, out calls bigint, out scans bigint) language plpgsql as $$
declare
    v record;
begin
    select array_agg(m.id) as ids, array_agg(case when p_by_name then p_queue end) as queues, array_agg(m.name) as names, array_agg(m.off) as offsets
    into v
    from (select k.id, k.name, generate_series(0, p.last_offset) as off
          from queen.queues q join queen.log_catalog k on k.queue_id = q.id join queen.log_partitions p on p.id = k.id
          where q.name = p_queue limit p_count) as m;
    perform from queen.link_sources_v1(v.ids, v.queues, v.names, v.offsets); -- planning has costs of its own
    calls := pg_temp.calls();
    scans := pg_temp.scans();
    assert (select count(s.base_offset) from queen.link_sources_v1(v.ids, v.queues, v.names, v.offsets) as s) = p_count;
    calls := pg_temp.calls() - calls;
    scans := pg_temp.scans() - scans;
end $$;

create temp table ways (by_name, how) as values (false, 'by id'), (true, 'by name');
select is(pg_temp.cost('long', 500, by_name), pg_temp.cost('long', 5, by_name), 'a partition is looked up once for all its links, ' || how) from ways;
select is((pg_temp.cost('wide', 500, by_name)).calls, (pg_temp.cost('wide', 5, by_name)).calls, 'more partitions need no more calls, ' || how) from ways;

select * from finish();
