-- lease_expiries_v1: a cursor's record of expired leases, as it is after the claim under way.
--
-- Parameters: p_before   the record so far
--             p_max      the group's maxDeliveries; NULL = the host's
--             p_head     the first offset to deliver
--             p_expired_from, p_expired_end  the span of the lease that expired; a NULL end = it
--                 was released
--             p_budget   messages that the claim asks for
-- Returns:    NULL when there is nothing to remember
-- Algorithm:  any message of a batch may have crashed the consumer, so p_max expiries only start
--             single deliveries. The head is exhausted after p_max expiries alone. A span of one
--             message may have shared its lease with other partitions, so it counts as alone only
--             if the group pops singly. A reprieve (suspect_judge_v1) raises the head's limit.
--             Without maxDeliveries only the total is counted, by which why recognises a crash
--             loop. So a limit that is set later starts single deliveries at once, but gives each
--             message all its tries.
create or replace function queen.lease_expiries_v1(
    p_before queen.lease_expiries,
    p_max int,
    p_head bigint,
    p_expired_from bigint,
    p_expired_end bigint,
    p_budget int
)
returns queen.lease_expiries
language plpgsql stable
as $$
declare
    c_max constant int := coalesce(p_max, queen.host_default_v1('max_deliveries')::int, 0);
    c_spans constant int := 32;
    v_after queen.lease_expiries := p_before;
begin
    if c_max = 0 then
        v_after.alone := 0;
        v_after.single_upto := null;
        v_after.reprieve := null;
    end if;
    if p_before.head is distinct from p_head then
        v_after := row(
            p_head, 0, 0,
            case
                when p_head between p_before.head and v_after.single_upto then v_after.single_upto
            end,
            false,
            nullif(array(select s from unnest(p_before.spans) as s where s @> p_head), '{}'),
            null);
    end if;
    if p_expired_end >= p_head then
        v_after.total := v_after.total + 1;
        v_after.spans :=
            v_after.spans[cardinality(v_after.spans) - c_spans + 2 :]
                || int8range(p_expired_from, p_expired_end, '[]');
    end if;
    if p_expired_end >= p_head and c_max > 0 then
        if p_expired_from = p_expired_end and (v_after.single_upto is not null or p_budget = 1) then
            v_after.alone := v_after.alone + 1;
        end if;
        if v_after.total >= c_max then
            v_after.single_upto := greatest(v_after.single_upto, p_expired_end);
        end if;
    end if;
    v_after.exhausted :=
        v_after.alone >= greatest(c_max, (v_after.reprieve).expiries)
        and v_after.single_upto is not null;
    return case
        when v_after.total > 0 or num_nonnulls(v_after.single_upto, v_after.spans) > 0 then v_after
    end;
end
$$;
