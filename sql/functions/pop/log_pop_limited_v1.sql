-- log_pop_limited_v1: admits, serves and charges the claims of named partitions whose groups have a
-- limit.
--
-- Parameters: as of log_pop_serve_v1, with p_queues; p_pops  its other arrays
-- Returns:    as log_pop_serve_v1, only for those claims
-- Tables:     those of log_pop_admit_v1, log_pop_serve_v1 and log_pop_charge_v1
-- Locks, in order: log_consumers FOR UPDATE SKIP LOCKED, those of log_pop_admit_v1: never waits.
create or replace function queen.log_pop_limited_v1(
    p_claims int[],
    p_partition_ids uuid[],
    p_groups text[],
    p_queues text[],
    p_pops queen.pop_requests
)
returns setof queen.served_segment
language plpgsql
as $$
#variable_conflict use_column
declare
    c_now constant timestamptz := clock_timestamp();
    v_groups text[]; -- by claim number
    v_claims int[];
    v_ids uuid[];
    v_caps int[];
begin
    select array_agg(u.claim order by u.rank), array_agg(u.id order by u.rank)
    into v_claims, v_ids
    from unnest(p_claims, p_partition_ids, p_groups) with ordinality as u (claim, id, name, rank)
    cross join lateral queen.log_partition_v1(u.id) as p
    cross join lateral queen.log_undelayed_claim_v1(p.queue_id, p_queues[u.claim], u.name, 0) as q
    cross join lateral (
        select
        from queen.log_consumers x, queen.claim_hold_v1(x, c_now) as hold
        where q.limited
          and x.ctid = (select r.place from queen.log_cursor_row_v1(u.id, u.name) as r)
          and hold.reason is null
        for update of x skip locked
    ) as locked;
    if v_claims is null then
        return;
    end if;
    for i in 1 .. cardinality(p_claims) loop
        v_groups[p_claims[i]] := p_groups[i];
    end loop;
    select a.claims, a.partition_ids, a.caps
    into v_claims, v_ids, v_caps
    from queen.log_pop_admit_v1(v_claims, v_ids, null, v_groups, p_pops.budgets) as a;
    return query
    with served as materialized (
        select *
        from queen.log_pop_deliver_v2(v_claims, v_ids, v_caps, null, null, v_groups, p_pops)
    )
    select s.claim,
           array_position(
               p_partition_ids, s.partition_id, array_position(p_claims, s.claim))::bigint,
           s.queue, s.partition_id, s.partition, s.batch_end, s.lease_seconds, s.attempt,
           s.base_offset, s.start_idx, s.take, s.created_at, s.blob, s.more, s.last_error
    from served s
    where (
              select queen.log_pop_charge_v1(
                  array_agg(x.partition_id), array_agg(v_groups[x.claim]), array_agg(x.take))
              from served x
          );
end
$$;
