-- Hosts with an encryption key now leave this row (queues_encrypted_v1). They may all be stopped for the upgrade,
-- so look for their work: a newest segment with the mark of app/log/segment.h, in ten partitions of each encrypted queue.
insert into queen.system_state (key, value)
select 'encryption_key', '{}'
where exists (
    select from queen.queues q
    cross join lateral (select c.id from queen.log_catalog c
                        where c.queue_id = q.id and c.oldest_live_at is not null
                        order by c.oldest_live_at desc limit 10) as p
    cross join lateral (select s.blob from queen.log_segments s
                        where s.partition_id = p.id order by s.base_offset desc limit 1) as newest
    where q.encryption_enabled and position('\x28b52ffd2000010000'::bytea in newest.blob) > 0)
on conflict do nothing;
