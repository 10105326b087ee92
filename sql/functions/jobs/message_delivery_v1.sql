-- message_delivery_v1: whether some group has been given a stored message, and whether one has yet to ack that delivery. Never NULL.
--
-- Tables:     log_partitions, log_jobs, those of log_cursors_v1 (read)
-- Locks:      none
create or replace function queen.message_delivery_v1(p_partition_id uuid, p_offset bigint, out delivered boolean, out leased boolean)
language plpgsql stable
as $$
begin
    select bool_or(coalesce(j.attempts > 0, p_offset <= greatest((c.cursor).batch_end, c.committed) and (c.cursor).last_change is not null
                                            and ((c.cursor).skips @> p_offset) is not true)) is true,
           bool_or(j.leased_at is not null or p_offset between c.committed + 1 and (c.cursor).batch_end) is true
    into delivered, leased
    from queen.log_partition_v1(p_partition_id) as p
    cross join lateral queen.log_cursors_v1(row(p.*)) as c
    left join lateral queen.job_row_v1(c.group_id, p.id, p_offset) as j on true;
end
$$;
