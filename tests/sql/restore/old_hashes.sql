-- Restoring purged hashes: what it reads, gaps between restored rows, and their purge.
begin;
\ir ../helpers.psql
select no_plan();

create function pg_temp.old(p_queue text, p_count int) returns void language sql as $$
    select pg_temp.push(p_queue, 'p', '{m0}');
    insert into queen.log_segments select (select pg_temp.pid(p_queue)), n, n, now(), ('m' || n)::bytea from generate_series(1, p_count - 1) as n;
    delete from queen.log_txns where partition_id = pg_temp.pid(p_queue);
    update queen.log_partitions set last_offset = p_count - 1, txns_start = p_count where id = pg_temp.pid(p_queue) $$;
create function pg_temp.fetched() returns bigint language sql as $$
    select sum(coalesce(idx_tup_fetch, 0) + seq_tup_read) from pg_stat_xact_user_tables
    where relname in ('log_segments', 'log_txns', 'log_old_txns') $$;
-- What the worker does for one completed id. Answers the rows read.
create function pg_temp.settle(p_queue text, p_worker text, p_id text) returns bigint language plpgsql as $$
declare
    c_before constant bigint := pg_temp.fetched();
    v_gaps jsonb;
begin
    for i in 1 .. 6 loop
        v_gaps := queen.log_ack_by_hash_v1(pg_temp.pid(p_queue), 'g', p_worker, array[pg_temp.hash(p_id)], '{completed}', true) -> 'gaps';
        if v_gaps is null then
            return pg_temp.fetched() - c_before;
        end if;
        perform queen.log_restore_store_v1(array_agg(partition_id), array_agg(base_offset), array_agg(decode(md5(blob), 'hex')))
        from queen.log_restore_read_v1(v_gaps);
    end loop;
    raise exception 'the restore does not end';
end $$;
create function pg_temp.fused(p_queue text, p_ids text[]) returns bigint language sql as $$
    select count(*) from queen.log_ack_completed_v1(array[pg_temp.pid(p_queue)], '{g}', '{w}',
        array(select string_agg(pg_temp.hash(i), '') from unnest(p_ids) as i), '{""}') $$;

select pg_temp.old('small', 21000), pg_temp.old('large', 84000) \g /dev/null
select pg_temp.pop(q, '', 1, p_auto => true) from unnest('{small,large}'::text[]) as q \g /dev/null
update queen.log_consumers set committed = case partition_id when pg_temp.pid('small') then 10499 else 41999 end;
select pg_temp.pop('small', 'w', 10), pg_temp.pop('large', 'w', 10) \g /dev/null
select cmp_ok(pg_temp.settle('small', 'w', 'm10500'), '<', 200::bigint, 'the first ack reads about its batch');
select cmp_ok(pg_temp.settle('large', 'w', 'm42000'), '<', 200::bigint, 'however long the partition');
select is(pg_temp.fused('large', '{m42001}') + pg_temp.fused('large', '{m42002,m42003}'), 2::bigint, 'further acks are fused');
select is(pg_temp.cursor('large'), 'committed 42003 leased to 42009 by w attempts 1', 'and move the cursor');
select pg_temp.expire('small'), pg_temp.expire('large') \g /dev/null
select cmp_ok(pg_temp.settle('large', '', 'ghost')::numeric / pg_temp.settle('small', '', 'ghost'), '<', 1.1, 'the search for an unknown id is bounded');
select cmp_ok(pg_temp.settle('large', '', 'm42004'), '<', 20::bigint, 'an ack in turn does not read the other restored rows');
select pg_temp.fetched() as before \gset
select is((select array_agg(base_offset) from queen.message_heads_v1(pg_temp.pid('large'), null, -1, 3)), '{0,42005}', 'the heads');
select cmp_ok(pg_temp.fetched() - :before, '<', 30::bigint, 'are found by key');

select pg_temp.pop('large', 'w', 5000), pg_temp.ack('large', 'w', 'm42005:completed') \g /dev/null
select pg_temp.fetched() as before \gset
select is(queen.log_ack_run_v1(pg_temp.pid('large'), pg_temp.hashes('{m42006,m42007}'), 42006, 47000, 42005), 42007::bigint, 'a run of named messages');
select cmp_ok(pg_temp.fetched() - :before, '<', 10::bigint, 'does not read the rest of the batch');

delete from queen.log_old_txns;
select pg_temp.old('q', 8), pg_temp.pop('q', 'w', 5), pg_temp.settle('q', 'w', 'm0') \g /dev/null
delete from queen.log_old_txns where base_offset = 2;
select is(pg_temp.fused('q', '{m1,m3}'), 0::bigint, 'no fused ack of several messages crosses a gap');

select is(queen.log_old_txns_purge_v1(100, 900), 0::bigint, 'young rows stay');
select queen.log_retention_cut_v1(pg_temp.pid('q'), 'infinity', null, 100) \g /dev/null
update queen.log_old_txns set kept_at = now() - interval '1 hour';
select is(array(select queen.log_old_txns_purge_v1(5, 900) from generate_series(1, 3)), '{5,3,0}', 'the purge works in steps');
select is(array(select base_offset from queen.log_old_txns order by 1), '{0,1,2,3,4}', 'and keeps what is leased');
select pg_temp.settle('q', 'w', 'm2'), pg_temp.settle('q', 'w', 'm4') \g /dev/null
select is(pg_temp.cursor('q'), 'committed 4', 'so that deleted messages can be acked');
update queen.log_old_txns set kept_at = now() - interval '1 hour';
select queen.log_old_txns_purge_v1(100, 900) \g /dev/null
select is_empty('select from queen.log_old_txns', 'after the lease, nothing is left');

select * from finish();
rollback;
