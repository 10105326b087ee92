-- A partition's id has only 62 random bits, so a new partition may draw one that is still in use.
\ir ../helpers.psql
select no_plan();

-- The next draw gives the id in this table, if there is one.
create temp table forced (id uuid);
create function pg_temp.draw() returns uuid language sql as $$
    with used as (delete from forced returning id)
    select coalesce((select id from used), gen_random_uuid()) $$;
select replace(pg_get_functiondef('queen.partition_id_new_v1'::regproc),
               'gen_random_uuid', 'pg_temp.draw') \gexec

-- Pushes to a new queue that draws this id first, and tells what became of it.
create function pg_temp.collide(p_queue text, p_id uuid) returns text language plpgsql as $$
begin
    insert into forced values (p_id);
    perform pg_temp.push(p_queue, 'p', '{own}');
    return case
        when exists (select from forced) then 'the id was not drawn'
        when pg_temp.pid(p_queue) = p_id then 'it has that id'
        else pg_temp.pop(p_queue, p_queue)
    end;
exception when others then
    return sqlerrm;
end $$;

select pg_temp.push(q, 'p', '{old}') from unnest('{live,retired,deleted,erased}'::text[]) as q \g /dev/null
select pg_temp.pid('live') as live, pg_temp.pid('retired') as retired,
       pg_temp.pid('deleted') as deleted, pg_temp.pid('erased') as erased \gset

select is(pg_temp.collide('a', :'live'), 'p:own', 'the id of a live partition is not given again');

select queen.queue_clear_v2('retired', '', '', 50, true, 100) \g /dev/null
delete from queen.log_txns where partition_id = :'retired';
update queen.log_partitions set txns_start = log_start, oldest_txn_at = null where id = :'retired';
select pg_temp.hurry(), pg_temp.upkeep() \g /dev/null
select is(queen.log_partitions_cleanup_v1(10, -1), 1::bigint, 'the cleanup retires a partition');
select is(pg_temp.collide('b', :'retired'), 'p:own', 'its id is kept for it');
select lives_ok($$select pg_temp.push('retired', 'p', '{new}')$$, 'so that it can resume');

select queen.log_deleted_queue_v1(id) from queen.queues where name = 'deleted' \g /dev/null
select is(pg_temp.collide('c', :'deleted'), 'p:own', 'so is one whose messages await the purge');

select queen.dropped_partitions_add_v1(queen.log_partitions_drop_v1(array[:'erased'::uuid]), true)
\g /dev/null
delete from queen.log_segments where partition_id = :'erased';
delete from queen.log_txns where partition_id = :'erased';
select is(pg_temp.collide('d', :'erased'), 'p:own', 'and one that an erase has left a record of');
select * from finish();
