-- dlq_payload_expired_v1: whether a dead letter lacks its payload because an age limit had deleted
-- the message during its lease.
--
-- Algorithm:  a letter has no created_at if its segment was gone when it was filed. The segment of
--             a damaged message still exists then, and a lost one lies above the start of the log.
-- Tables:     log_dlq, log_partitions (read)
-- Locks:      none
create or replace function queen.dlq_payload_expired_v1(p_id uuid)
returns boolean
language plpgsql stable strict
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    return exists (
        select
        from queen.log_dlq letter, queen.log_partition_v1(letter.partition_id) as part
        where letter.id = p_id
          and (letter.payload is null and letter.created_at is null) is true
          and letter."offset" < part.log_start
    );
end
$$;
