-- What a push is vouched for need not be searched, and is not: suspects, gaps, other logs, times; what the
-- caller's memory is told; reading up; the shortcut without a search.
begin;
\ir ../helpers.psql
select no_plan();

create function pg_temp.all_hashes(p_ids text[]) returns bytea language sql as $$
    select string_agg(pg_temp.hash(i.id), ''::bytea order by i.ord) from unnest(p_ids) with ordinality as i (id, ord) $$;
-- The ids that told hashes stand for: single letters.
create function pg_temp.told(p_told bytea) returns text language sql as $$
    select coalesce(string_agg(chr(97 + l), '' order by k), '')
    from generate_series(0, length(p_told) / 16 - 1) as k
    join generate_series(0, 25) as l on pg_temp.hash(chr(97 + l)) = substring(p_told from 16 * k + 1 for 16) $$;
create function pg_temp.at(p_offset bigint, p_partition text default 'p') returns timestamptz language sql as $$
    select created_at from queen.log_txns where partition_id = pg_temp.pid('q', p_partition) and end_offset = p_offset $$;
create function pg_temp.with_suspects(p_segments queen.segments, p_of int[], p_items int[], p_counts int[], p_offsets bigint[])
returns queen.segments language plpgsql as $$
begin
    p_segments.suspect_segments := p_of;
    p_segments.suspect_items := p_items;
    p_segments.suspect_counts := p_counts;
    p_segments.suspect_offsets := p_offsets;
    return p_segments;
end $$;
-- A push with a vouch for [from, upto] as it is; suspects as {item, count, offset}.
create function pg_temp.vouched(p_ids text[], p_from bigint, p_upto bigint, p_suspect int[] default null,
                                p_at timestamptz default null, p_unknown timestamptz default null, p_tell int default 100,
                                p_partition text default 'p') returns text language sql as $$
    select case p.status when 1 then 'queued ' || p.base_offset
                else 'duplicate ' || (select string_agg(d.i || '@' || d.o, ' ' order by d.i) from unnest(p.dup_index, p.dup_offset) as d (i, o)) end
           || case when p.accepted is null then ', nothing to remember'
                   when not p.accepted then ', another log' else '' end
           || coalesce(', told ' || nullif(pg_temp.told(p.told), ''), '') || case when p.behind then ', behind' else '' end
    from queen.log_push_multi_v1(pg_temp.with_suspects(pg_temp.with_vouch(queen.segments_by_name_v1('{q}', array[p_partition], array[cardinality(p_ids)], array[pg_temp.all_hashes(p_ids)]), array[p_from], array[p_upto],
             array[coalesce(p_at, pg_temp.at(p_upto, p_partition))], array[coalesce(p_unknown, now() - interval '2 hours')], array[coalesce(pg_temp.pid('q', p_partition), '00000000-0000-0000-0000-000000000000')]),
             case when p_suspect is not null then '{1}'::int[] end, p_suspect[1:1], p_suspect[2:2], array[p_suspect[3]]::bigint[]),
             '{x}', queen.uuid_v7_v1(), false,
             p_tell) as p $$;

-- Suspects
select is(pg_temp.vouched('{a,b,c}', 0, -1, null, null, null), 'queued 0, another log', 'a new partition: nothing to tell');
select is(pg_temp.vouched('{d,e}', 0, 2), 'queued 3', 'all is vouched for');
select is(pg_temp.vouched('{a}', 0, 4), 'queued 5', 'which is believed');
select is(pg_temp.vouched('{z,b,c,d,y}', 0, 5, '{1,3,1}'), 'duplicate 1@1 2@2 3@3', 'a run of suspects over two segments');
select is(pg_temp.vouched('{y,z}', 0, 5, '{0,2,1}'), 'queued 6', 'suspects that are none');
select is(pg_temp.vouched('{a}', 0, 7, '{0,1,5}'), 'duplicate 0@5', 'only the offsets of suspects are looked at');
select is(pg_temp.vouched('{x}', 0, 7, '{0,1,70}'), 'queued 8', 'a suspect where nothing is');

-- What others have stored
select pg_temp.push('q', 'p', '{f,g}'), pg_temp.push('q', 'p', '{h}');
select is(pg_temp.vouched('{i}', 0, 8), 'queued 12, told fgh', 'the next push is told of it');
select is(pg_temp.vouched('{g,i}', 0, 8), 'duplicate 0@10 1@12, told fghi', 'and searches it; a duplicate is told too');
select is(pg_temp.vouched('{j}', 0, 8, null, null, null, 3), 'queued 13, behind', 'more than may be told');
select is(pg_temp.vouched('{g}', 0, 8, null, null, null, 0), 'duplicate 0@10, behind', 'it is searched all the same');

-- Another log: after a failover other messages have the offsets
select is(pg_temp.vouched('{g}', 0, 13, null, now() - interval '1 day'), 'duplicate 0@10, another log, told abcdeayzxfghij', 'the newest row is another one');
select is(pg_temp.vouched('{g}', 0, 10, null, now() - interval '1 day', null, 0), 'duplicate 0@10, another log, behind', 'so is one in the middle');
select is(pg_temp.vouched('{g}', 0, 9, null, pg_temp.at(10), null, 0), 'duplicate 0@10, another log, behind', 'no row ends there');

-- The window: what is unknown and older does not matter
select is(pg_temp.vouched('{b}', 5, 13), 'queued 14', 'all below was created long ago');
select is(pg_temp.vouched('{b}', 5, 14, null, null, now()), 'duplicate 0@1, behind', 'or perhaps not');
select is(pg_temp.vouched('{k}', 0, 14), 'queued 15', 'and it goes on');
update queen.log_txns set created_at = created_at - interval '10 minutes' where partition_id = pg_temp.pid('q') and base_offset < 5;
select is(pg_temp.vouched('{d,i}', 5, 15, null, null, now() - interval '5 minutes'), 'duplicate 0@3, behind', 'searched is what was created before');
update queen.log_txns set created_at = created_at - interval '2 hours' where partition_id = pg_temp.pid('q') and base_offset < 5;
select is(pg_temp.vouched('{d}', 0, 15, '{0,1,3}'), 'queued 16', 'a suspect that has left the window');
update queen.queues set dedup_window_seconds = 0 where name = 'q';
select is(pg_temp.vouched('{d}', 0, 16, '{0,1,16}'), 'queued 17, nothing to remember', 'deduplication is off');
update queen.queues set dedup_window_seconds = 3600 where name = 'q';

-- The shortcut
create function pg_temp.known(p_from bigint, p_upto bigint, p_at timestamptz, p_unknown timestamptz) returns text language sql as $$
    select coalesce((select 'queued ' || a.base_offset
                     from queen.log_allocate_v1(pg_temp.with_vouch(queen.segments_by_id_v1(array[pg_temp.pid('q')], '{1}', array[pg_temp.hash('s')]), array[p_from], array[p_upto],
                                                array[p_at], array[p_unknown]), '{x}', null) as a), 'refused') $$;
select is(pg_temp.known(0, 16, pg_temp.at(16), now()), 'refused', 'somebody has stored since');
select is(pg_temp.known(0, 17, now() - interval '1 day', now()), 'refused', 'another log');
select is(pg_temp.known(3, 17, pg_temp.at(17), now()), 'refused', 'something below may be inside the window');
select is(pg_temp.known(0, 17, pg_temp.at(17), now()), 'queued 18', 'all is known');
select is(pg_temp.known(3, 18, pg_temp.at(18), now() - interval '2 hours'), 'queued 19', 'what is not has left the window');
select is(pg_temp.known(0, -1, now(), now()), 'refused', 'a vouch for nothing is not enough with a window');
update queen.queues set dedup_window_seconds = 0 where name = 'q';
select is(pg_temp.known(0, -1, now(), now()), 'queued 20', 'but it is without one');
select is(pg_temp.known(0, 19, pg_temp.at(19), now()), 'refused', 'an old vouch is still refused, because its caller would extend it');
create function pg_temp.late(p_request int, p_tell int) returns bigint language sql as $$
    select count(*) from queen.log_allocate_v1(pg_temp.with_vouch(queen.segments_by_id_v1(array[pg_temp.pid('q')], '{1}', array[pg_temp.hash('s')]),
                                               '{0}', '{-1}', array[now()], array[now()]), '{x}', ('01890000-0000-7000-8000-00000000000' || p_request)::uuid, p_tell) $$;
select count(*) from queen.log_push_multi_v1(queen.segments_by_name_v1('{q}', '{p}', '{1}', array[pg_temp.hash('s')]), '{x}', '01890000-0000-7000-8000-000000000001', true) \g /dev/null
select is(pg_temp.late(1, 0), 0::bigint, 'a first try that arrives after its retry stores nothing');
select is(pg_temp.late(1, 100), 0::bigint, 'also on a contested partition');
select is(pg_temp.late(2, 0), 1::bigint, 'a late try without a retry is stored');
update queen.queues set dedup_window_seconds = 3600 where name = 'q';

-- Where a moment begins
select pg_temp.push('q', 's', array['s' || k, 't' || k]) from generate_series(0, 9) k \g /dev/null
update queen.log_txns set created_at = timestamptz '2026-01-01' + base_offset / 4 * interval '1 minute' where partition_id = pg_temp.pid('q', 's');
select is((select string_agg(queen.log_txn_since_v1(pg_temp.pid('q', 's'), f, t, timestamptz '2026-01-01' + m * interval '1 minute')::text, ' ' order by o)
           from (values (1, 0, 19, -1.0), (2, 0, 19, 0), (3, 0, 19, 0.5), (4, 0, 19, 1), (5, 0, 19, 4), (6, 0, 19, 5), (7, 9, 19, 1), (8, 9, 19, 3), (9, 2, 5, 3)) as v (o, f, t, m)),
          '0 0 4 4 16 20 9 12 6', 'the first offset of a moment, in a range');
delete from queen.log_txns where partition_id = pg_temp.pid('q', 's') and base_offset < 6;
select is(queen.log_txn_since_v1(pg_temp.pid('q', 's'), 0, 19, '2026-01-01'), 6::bigint, 'over a gap');
select is(queen.log_txn_since_v1(pg_temp.pid('q', 's'), 0, 3, '2026-01-01'), 4::bigint, 'nothing is there');

-- Reading up
create function pg_temp.read(p_from bigint, p_upto bigint, p_max int, p_at timestamptz default null) returns text language sql as $$
    select coalesce(case when r.above then 'above ' when not r.above then 'below ' end || pg_temp.told(r.hashes)
                    || case when r.at = pg_temp.at(p_upto + length(r.hashes) / 16, 'r') then ' at its end' else '' end, 'nothing')
    from queen.log_txn_read_v1(pg_temp.pid('q', 'r'), p_from, p_upto, coalesce(p_at, pg_temp.at(p_upto, 'r')), p_max) as r $$;
select pg_temp.push('q', 'r', '{a,b}'), pg_temp.push('q', 'r', '{c}'), pg_temp.push('q', 'r', '{d,e,f}'), pg_temp.push('q', 'r', '{g}'), pg_temp.push('q', 'r', '{h,i}') \g /dev/null
select is(pg_temp.read(3, 5, 100), 'above ghi at its end', 'first what follows');
select is(pg_temp.read(3, 5, 1), 'above g at its end', 'in steps');
select is(pg_temp.read(null, 8, 100), 'nothing', 'what is below is of no use');
select is(pg_temp.read(6, 8, 3), 'below def', 'backwards');
select is(pg_temp.read(6, 8, 1), 'below def', 'a row at least');
select is(pg_temp.read(3, 8, 100), 'below abc', 'to the start');
select is(pg_temp.read(0, 8, 100), 'below ', 'where it ends');
update queen.log_txns set created_at = created_at - interval '2 hours' where partition_id = pg_temp.pid('q', 'r') and base_offset < 3;
select is(pg_temp.read(6, 8, 100), 'below def', 'no farther than the window');
select is(pg_temp.read(3, 8, 100), 'below ', 'what is left is outside of it');
select is(pg_temp.read(3, 8, 100, now() - interval '1 day'), 'nothing', 'another log');
select is((select above from queen.log_txn_read_v1(gen_random_uuid(), 0, 0, now(), 10)), null, 'no such partition');
select is(queen.log_dedup_window_v1(), 3600, 'the longest window');
update queen.queues set dedup_window_seconds = 7200 where name = 'q';
select is(queen.log_dedup_window_v1(), 7200, 'a longer one');

-- Nothing of this reads the window: 600 rows are in it
select queen.log_provision_v1('{q}', '{long}') \g /dev/null
select queen.log_allocate_v1(queen.segments_by_id_v1(array[id], '{2}', array[pg_temp.all_hashes(array['m' || k, 'n' || k])]), '{x}', null)
from pg_temp.pid('q', 'long') as id, generate_series(0, 599) k \g /dev/null
create function pg_temp.fetched() returns bigint language sql as $$
    select sum(coalesce(idx_tup_fetch, 0) + seq_tup_read)::bigint from pg_stat_xact_user_tables where schemaname = 'queen' and relname = 'log_txns' $$;
create function pg_temp.reads(p_ids text[], p_upto bigint, p_suspect int[], p_most bigint, p_answer text) returns setof text language plpgsql as $$
declare
    v_at timestamptz := pg_temp.at(p_upto, 'long');
    v_before bigint := pg_temp.fetched();
begin
    return next is(pg_temp.vouched(p_ids, 0, p_upto, p_suspect, v_at, null, 100, 'long'), p_answer, p_answer);
    return next cmp_ok(pg_temp.fetched() - v_before, '<=', p_most, 'rows read for it');
end $$;
select pg_temp.reads('{new}', 1199, null, 0, 'queued 1200');
select pg_temp.reads('{m7}', 1200, '{0,1,14}', 2, 'duplicate 0@14');
select pg_temp.reads('{m7,n7,m8,n8}', 1200, '{0,4,14}', 4, 'duplicate 0@14 1@15 2@16 3@17');
select pg_temp.push('q', 'long', '{elsewhere}') \g /dev/null
select pg_temp.reads('{newer}', 1200, null, 40, 'queued 1202');

-- A short gap without a duplicate needs no search.
select pg_temp.configure('q', '{"dedupWindowSeconds":3600}');
select pg_temp.push('q', 'gap', '{a,b}'), pg_temp.push('q', 'gap', '{c}'), pg_temp.push('q', 'gap', '{d,e}');
select is(pg_temp.vouched('{x,e}', 0, 1, p_partition => 'gap'), 'duplicate 1@4, told cde', 'a duplicate in a short gap');
select alike(pg_temp.vouched('{a}', 0, 1, p_at => '2000-01-01', p_partition => 'gap'), 'duplicate 0@0, another log%', 'a gap in another log');
select alike(pg_temp.vouched('{a}', 2, 2, p_unknown => now(), p_partition => 'gap'), 'duplicate 0@0%', 'a gap, and a duplicate below the vouch');
drop function queen.log_push_search_v1;
select is(pg_temp.vouched('{x,y}', 0, 1, p_partition => 'gap'), 'queued 5, told cde', 'a clean gap is settled without the search');
select pg_temp.push('q', 'gap', array(select 'other' || i from generate_series(1, 300) as i), 6) \g /dev/null
select alike(pg_temp.vouched(array(select 'own' || i from generate_series(1, 300) as i), 0, 6, p_tell => 300, p_partition => 'gap'),
             'queued 307%', 'so is a large one behind a large segment');

select pg_temp.push('idle', 'p', '{a}'), pg_temp.age('idle', 'p', '2 hours');
select is((select (accepted, told, behind, unknown_at between now() - interval '61 minutes' and now() - interval '59 minutes')::text
           from queen.log_push_multi_v1(queen.segments_by_name_v1('{idle}', '{p}', '{1}', array[pg_temp.hash('a')]), '{a}', null, false, p_tell => 9)),
          '(f,"\\x",f,t)', 'a partition without a push in the window answers as a search would');

select * from finish();
rollback;
