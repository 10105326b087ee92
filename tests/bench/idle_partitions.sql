-- Fills a database of release f596b3d with idle partitions. Its only queue must have the partition p0 with one
-- message, which every group has consumed. psql variable: partitions, the total afterwards.
set maintenance_work_mem = '512MB';
begin;

-- The message becomes two hours old, and its hash is purged.
update queen.log_partitions
set txns_start = 1, oldest_txn_at = null, (created_at, last_created_at, last_write_at, oldest_live_at) =
    (select t, t, t, t from (values (now() - interval '2 hours')) as v (t));
update queen.log_segments set created_at = now() - interval '2 hours';
delete from queen.log_txns;
update queen.log_consumers set created_at = now() - interval '2 hours', released_at = now() - interval '119 minutes';
update queen.consumer_groups_metadata set created_at = now() - interval '3 hours', drained_before = now() - interval '1 hour';

-- Building the indexes and checking the keys afterwards is much faster than doing so for each row.
create temporary table dropped as
with filled (id) as (select unnest('{queen.log_partitions, queen.log_segments, queen.log_consumers}'::regclass[]))
select contype = 'f' as is_foreign, format('alter table %s drop constraint %I', id, conname) as removal,
       format('alter table %s add constraint %I %s', id, conname, pg_get_constraintdef(oid)) as creation
from pg_constraint join filled on id = conrelid
union all
select false, format('drop index %s', indexrelid::regclass), pg_get_indexdef(indexrelid)
from pg_index join filled on id = indrelid where not indisunique;
select removal from dropped order by is_foreign desc \gexec

-- The copies were written at a thousand a second.
create temporary table copies as
select gen_random_uuid() as id, 'p' || n as name, now() - interval '2 hours' - n * interval '1 millisecond' as written_at
from generate_series(1, :partitions - 1) as n;
create temporary table cursors as select * from queen.log_consumers;
analyze copies, cursors;

insert into queen.log_partitions (id, queue_id, name, last_offset, txns_start, created_at, last_created_at, last_write_at, oldest_live_at)
select id, (select q.id from queen.queues q), name, 0, 1, written_at, written_at, written_at, written_at from copies;

insert into queen.log_segments (partition_id, base_offset, end_offset, created_at, blob)
select id, 0, 0, written_at, (select blob from queen.log_segments) from copies;

insert into queen.log_consumers (partition_id, consumer_group, committed, total_consumed, created_at,
                                 released_worker, released_from, released_end, released_upto, released_at)
select p.id, c.consumer_group, c.committed, c.total_consumed, p.written_at,
       c.released_worker, c.released_from, c.released_end, c.released_upto, c.released_at
from copies p cross join cursors c;

select creation from dropped order by is_foreign \gexec
commit;
vacuum analyze;
