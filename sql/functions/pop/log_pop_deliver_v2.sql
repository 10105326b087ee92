-- log_pop_deliver_v2: serves the partitions that a pop has chosen, each by its group's policy.
--
-- Parameters: p_claims, p_partition_ids, p_caps  as of log_pop_serve_v1
--             p_newest_claims, p_newest_ids      as of log_pop_serve_newest_v1;
--                 p_newest_ids NULL = none conflates
--             p_groups  by claim number
-- Returns:    as log_pop_serve_newest_v1, and more as of log_pop_serve_v1. conflated is NULL in the
--             latter's rows. If a limit applies, the caller passes the rows to log_pop_charge_v1:
--             doing it here would copy them once more for every pop.
-- Algorithm:  declared stable only so that PostgreSQL inlines it, which needs arguments without a
--             subquery.
--             The functions that it calls are volatile, and do the writing.
-- Tables, Locks: those of log_pop_serve_v1 and log_pop_serve_newest_v1
create or replace function queen.log_pop_deliver_v2(
    p_claims int[],
    p_partition_ids uuid[],
    p_caps int[],
    p_newest_claims int[],
    p_newest_ids uuid[],
    p_groups text[],
    p_pops queen.pop_requests
)
returns table (
    claim int,
    rank bigint,
    queue text,
    partition_id uuid,
    partition text,
    batch_end bigint,
    lease_seconds int,
    attempt int,
    base_offset bigint,
    start_idx int,
    take int,
    created_at timestamptz,
    blob bytea,
    conflated int,
    last_error text,
    more boolean
)
language sql stable
as $$
    select s.claim, s.rank, s.queue, s.partition_id, s.partition, s.batch_end, s.lease_seconds,
           s.attempt, s.base_offset, s.start_idx, s.take, s.created_at, s.blob, null::int,
           s.last_error, s.more
    from queen.log_pop_serve_v1(
        p_claims, p_partition_ids,
        array(select p_groups[c] from unnest(p_claims) as c),
        p_pops.budgets, p_pops.lease_seconds, p_pops.workers, p_pops.auto_ack, null,
        p_pops.most_bytes, p_pops.cut_bytes, p_caps, p_pops.chosen) as s
    where p_partition_ids is not null
    union all
    select s.*, true
    from queen.log_pop_serve_newest_v1(
        p_newest_claims, p_newest_ids,
        array(select p_groups[c] from unnest(p_newest_claims) as c),
        p_pops.lease_seconds, p_pops.workers, p_pops.auto_ack, p_pops.most_bytes,
        p_pops.cut_bytes) as s
    where p_newest_ids is not null;
$$;
