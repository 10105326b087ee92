-- suspect_is_reprieved_v1: whether a message that has used up its deliveries gets another one.
--
-- Parameters: p_partition_id, p_offset  as of suspect_has_company_v1
--             p_leased_at  when its last lease began; p_reprieve  what it has had so far
-- Tables:     those of suspect_has_company_v1
-- Locks:      none
create or replace function queen.suspect_is_reprieved_v1(
    p_queue queen.queues,
    p_group queen.log_groups,
    p_partition_id uuid,
    p_offset bigint,
    p_leased_at timestamptz,
    p_reprieve queen.reprieve,
    p_now timestamptz
)
returns boolean
language plpgsql stable
as $$
begin
    if queen.delivery_limit_v1(p_queue, p_group.consumer_group) = 1
        or p_reprieve.count >= queen.suspect_reprieves_v1()
        or queen.group_is_reader_v1(p_group.consumer_group)
    then
        return false;
    elsif p_group.crashed_at > p_leased_at then
        return true;
    end if;
    return queen.suspect_has_company_v1(
        p_group, p_partition_id, p_offset, p_now, p_suspects_only => false);
end
$$;
