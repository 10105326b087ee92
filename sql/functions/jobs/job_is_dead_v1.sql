-- job_is_dead_v1: whether a group has a dead letter of the message at an offset.
--
-- Algorithm:  only the index of offsets gives this order.
-- Tables:     log_dlq, those of message_shown_v1 (read)
-- Locks:      none
create or replace function queen.job_is_dead_v1(p_partition_id uuid, p_group text, p_offset bigint)
returns boolean
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off
as $$
begin
    select * into p_partition_id, p_offset from queen.message_shown_v1(p_partition_id, p_offset);
    return exists (
        select
        from (
            select d.consumer_group
            from queen.log_dlq d
            where d.partition_id = p_partition_id and d."offset" between p_offset and p_offset
            order by d."offset"
            offset 0
        ) as l
        where l.consumer_group = p_group
    );
end
$$;
