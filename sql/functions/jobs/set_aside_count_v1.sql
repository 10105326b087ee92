-- set_aside_count_v1: how many messages between two offsets, inclusive, a group has set aside. What
-- counts pending messages by offsets subtracts these.
--
-- Returns:    NULL if p_set_aside is. The function is strict, so that costs no call.
-- Algorithm:  a message whose replay is open does not count, because it is pending again.
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.set_aside_count_v1(
    p_set_aside int8multirange,
    p_group_id bigint,
    p_partition_id uuid,
    p_from bigint,
    p_upto bigint
)
returns bigint
language plpgsql stable strict
as $$
begin
    return (
        select count(*)
        from unnest(p_set_aside) as span,
             generate_series(greatest(lower(span), p_from), least(upper(span) - 1, p_upto)) as place
        where not exists (select from queen.job_row_v1(p_group_id, p_partition_id, place))
    );
end
$$;
