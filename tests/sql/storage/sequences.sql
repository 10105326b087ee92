-- Every sequence is raised to what is stored, and only a database that has moved is read in full for that.
\ir ../helpers.psql
select no_plan();

create temp view sequences as
select c.oid::regclass as sequence from pg_class c where c.relnamespace = 'queen'::regnamespace and c.relkind = 'S';
create function pg_temp.repair() returns text language sql as $$
    select coalesce(string_agg(c.relname || ' ' || r.needed, ', ' order by c.relname), '')
    from queen.sequences_repair_v1() as r join pg_class c on c.oid = r.sequence $$;
create function pg_temp.repair_reads() returns bigint language plpgsql as $$
declare
    c_read constant text := $q$select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relnamespace = 'queen'::regnamespace$q$;
    v_before bigint;
    v_after bigint;
begin
    execute c_read into v_before;
    perform queen.sequences_repair_v1();
    execute c_read into v_after;
    return v_after - v_before;
end $$;
create function pg_temp.add_keys(p_count int) returns void language sql as $$
    insert into queen.kv (namespace, key, value, version, created_at, updated_at)
    select 'n', gen_random_uuid(), '1', nextval('queen.kv_version_seq'), now(), now() from generate_series(1, p_count) $$;

select set_eq('select sequence from queen.sequences_needed_v1(null)', 'table sequences', 'sequences_needed_v1 covers every sequence');
select is(pg_temp.repair(), '', 'a new database needs no repair');

select pg_temp.pop('q', 'w'), pg_temp.push('q', 'p', '{a}'), pg_temp.pop('q', 'w'), pg_temp.add_keys(2), queen.push('q', 'p', '1') \g /dev/null
-- Only the partition remembers the last epoch.
select queen.log_epoch_begin_v1(), pg_temp.push('q', 'other', '{b}') \g /dev/null
select is(pg_temp.repair(), '', 'nor does one in use');
create temp table drawn as select s.sequence, pg_sequence_last_value(s.sequence) as value from sequences s;
select setval(s.sequence, 1, false) from sequences s \g /dev/null
select queen.sequences_repair_v1() \g /dev/null
select is(pg_sequence_last_value(d.sequence), d.value, d.sequence || ' is restored')
from drawn d where d.sequence <> 'queen.safe_time_mark'::regclass;
select is(queen.safe_time_mark_raise_v1(), now(), 'the safe time mark rises again');

select pg_temp.add_keys(2000), pg_temp.push_wide('q', 1100) \g /dev/null
vacuum analyze;
select pg_temp.repair_reads() as small \gset
select pg_temp.add_keys(6000), pg_temp.push_wide('wide', 1100) \g /dev/null
select cmp_ok(pg_temp.repair_reads(), '<', :small::bigint + 30, 'a start reads no more of a larger database');

select setval('queen.kv_version_seq', 1) \g /dev/null
select is(pg_temp.repair(), 'kv_version_seq 8002', 'one sign of damage is enough for a full search');

-- The sequences were copied shortly before the last write, and the new server's clock is behind.
select setval('queen.kv_version_seq', 8001) \g /dev/null
update queen.system_state set value = '"another server"' where key = 'sequences_checked';
update queen.log_partitions set last_created_at = '2100-01-01Z' where name = 'other';
select is(pg_temp.repair(), 'kv_version_seq 8002, safe_time_mark 4102444800000000', 'a move is found without any such sign');
select cmp_ok(pg_temp.repair_reads(), '<', :small::bigint + 30, 'and searched only once');

-- Until the roll-up, only its losses remember a deleted group. A new group must not inherit them.
select queen.group_loss_add_v1(gen_random_uuid(), 1000000, 1, now()) \g /dev/null
select is(needed, 1000000::bigint, 'the losses of a deleted group keep its id in use')
from queen.sequences_needed_v1(null) where sequence = 'queen.log_groups_id_seq'::regclass;

select * from finish();
