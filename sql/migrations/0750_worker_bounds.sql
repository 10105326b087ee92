-- schema.sql describes what is new.
alter table queen.workers add column owner bytea not null default '', add column bytes int not null default 0;

-- The sizes are those of worker_beat_v2 and workers_trim_v1. A live worker that is deleted here reports itself again.
update queen.workers w
set bytes = 1000 + 300 * cardinality(w.leases) + (
    select coalesce(sum(300 + 3 * octet_length(d.queue || d.consumer_group)), 0)
    from (select distinct q.queue, q.consumer_group from queen.worker_queues q where q.worker = w.key) as d);
delete from queen.workers w
using (select key, sum(bytes) over (partition by tenant order by bytes, key) as bytes from queen.workers) as s
where s.key = w.key and s.bytes > 32 << 20;

delete from queen.worker_queues q
using (select worker, place, min(place) over (partition by worker, queue, consumer_group) as first
       from queen.worker_queues) as d
where (d.worker, d.place) = (q.worker, q.place) and d.place > d.first;
drop index queen.worker_queues_queue;
create index worker_queues_group on queen.worker_queues (queue, consumer_group, worker);

create table queen.worker_leases (
    lease text collate "C" not null,
    worker bytea not null references queen.workers (key) on delete cascade,
    primary key (lease, worker)
);
create index worker_leases_worker on queen.worker_leases (worker);
insert into queen.worker_leases select distinct unnest(w.leases), w.key from queen.workers w;
