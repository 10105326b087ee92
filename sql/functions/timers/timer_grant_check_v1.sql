-- timer_grant_check_v1: refuses a call whose key has found a timer outside the caller's partitions.
--
-- Parameters: p_granted  as of grant_covers_v1; p_partition  of the timer
-- Returns:    true
-- Raises:     QG001, without the partition's name
create or replace function queen.timer_grant_check_v1(p_granted jsonb, p_key text, p_partition text)
returns boolean
language plpgsql stable
as $$
begin
    if not queen.grant_covers_v1(p_granted, p_partition) then
        raise exception 'timerKey "%": its timer is in a partition that the grants do not cover',
            left(p_key, 48)
            using errcode = 'QG001';
    end if;
    return true;
end
$$;
