-- A split blob becomes several segments, and its retry is answered with the first offset.
begin;
\ir ../helpers.psql
select no_plan();

create function pg_temp.piece(p_frames int, p_bytes bytea) returns bytea language sql as $$
    select '\x5a2a4d1808000000'::bytea || int4send(p_frames) || int4send(length(p_bytes)) || p_bytes $$;
create function pg_temp.push_three(p_queue text, p_blob bytea, p_retry boolean) returns text language sql as $$
    select m.status || ' at ' || m.base_offset
    from queen.log_push_multi_v1(queen.segments_by_name_v1(array[p_queue], '{p}', '{3}', array[pg_temp.hash('a') || pg_temp.hash('b') || pg_temp.hash('c')]), array[p_blob], '00000000-0000-7000-8000-000000000001', p_retry) as m $$;

select is(pg_temp.push('q', 'p', '{x}'), 'queued 0');
select is(pg_temp.push_three('q', pg_temp.piece(2, 'a,b') || pg_temp.piece(1, 'c'), retry), '1 at 1', 'queued once, retry ' || retry)
from unnest('{f,t}'::boolean[]) as retry;
select is(pg_temp.rows('select base_offset, end_offset from queen.log_segments join queen.log_txns
                        using (partition_id, base_offset, end_offset, created_at) order by 1'), '(0,0) (1,2) (3,3)', 'a row per piece');
select is(pg_temp.pop('q', 'w'), 'p:x,a,b,c', 'the pieces are delivered in order');
select is(pg_temp.push('q', 'p', '{c,b}'), 'duplicate 0@3 1@2', 'each piece has its hashes');
select throws_ok($$select pg_temp.push_three('r', pg_temp.piece(2, 'a,b'), false)$$, '22023', null, 'a missing piece is refused');

select * from finish();
rollback;
