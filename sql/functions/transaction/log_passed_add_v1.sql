-- log_passed_add_v1: remembers the messages that a transaction's ack has passed without naming them.
--
-- Parameters: p_worker, p_expires_at  the lease
--             p_from, p_to  the offsets that the ack settled; p_named  its hashes
-- Tables:     log_passed (insert, update), those of log_hashes_v1
-- Locks:      the log_passed row; the caller holds the cursor
create or replace function queen.log_passed_add_v1(p_partition_id uuid, p_group text, p_worker text,
                                                   p_expires_at timestamptz, p_from bigint, p_to bigint, p_named bytea[])
returns void
language plpgsql
as $$
begin
    insert into queen.log_passed as k (partition_id, consumer_group, worker_id, hashes, lease_expires_at)
    select p_partition_id, p_group, p_worker, array_agg(s.hash), p_expires_at
    from (select t.hash from queen.log_txns_between_v1(p_partition_id, p_from, p_to) as t
          except all
          select unnest(p_named)) as s
    having count(*) > 0
    on conflict (worker_id, partition_id, consumer_group)
        do update set hashes = k.hashes || excluded.hashes, lease_expires_at = excluded.lease_expires_at;
end
$$;
