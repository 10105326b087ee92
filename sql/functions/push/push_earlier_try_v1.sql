-- push_earlier_try_v1: the segment that a request has stored in a partition in the last ten
-- minutes, if any.
--
-- Tables:     log_txns (read)
-- Locks:      none; the caller holds the partition, or the lock of the request id
create or replace function queen.push_earlier_try_v1(p_partition_id uuid, p_request_id uuid)
returns table (base_offset bigint, created_at timestamptz)
language plpgsql
as $$
declare
    v_request_id uuid;
begin
    for base_offset, created_at, v_request_id in
        select t.base_offset, t.created_at, t.request_id
        from queen.log_txns t
        where t.partition_id = p_partition_id
        order by t.base_offset desc
    loop
        if v_request_id = p_request_id then
            return next;
            return;
        end if;
        exit when created_at < clock_timestamp() - interval '10 minutes';
    end loop;
end
$$;
