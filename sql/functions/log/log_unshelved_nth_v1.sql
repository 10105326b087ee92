-- log_unshelved_nth_v1: the position of the nth row of log_unshelved_v1 after p_after; NULL = it
-- has fewer.
--
-- Tables:     those of log_unshelved_v1 (read)
-- Locks:      none
create or replace function queen.log_unshelved_nth_v1(
    p_queue queen.queues, p_group_id bigint, p_now timestamptz, p_after bigint, p_nth int
)
returns bigint
language plpgsql stable
as $$
begin
    return (
        select l.position
        from queen.log_unshelved_v1(p_queue, p_group_id, p_now, p_after, p_most => p_nth) as l
        order by l.position
        offset p_nth - 1
        limit 1
    );
end
$$;
