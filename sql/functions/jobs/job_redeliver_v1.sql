-- job_redeliver_v1: leases the oldest due rows of a cursor, one to each claim.
--
-- Parameters: p_claims   in the order of service; the arrays after it are by claim number, as of log_pop_serve_v1
--             p_yields   a job that was handed back twice is passed over if it fell due after this time; NULL = none is
-- Returns:    as log_pop_serve_v1. last_error is '' if there is none.
-- Algorithm:  a row that still carries a lease has expired, which counts for maxDeliveries only if the lease held nothing else.
--             A row whose message is gone is deleted, and takes no claim.
-- Raises:     QE001, see log_auto_ack_check_v1
-- Tables:     log_jobs (update, delete), log_segments (read)
-- Locks:      log_jobs FOR UPDATE SKIP LOCKED; the caller holds the cursor
create or replace function queen.job_redeliver_v1(p_queue queen.queues, p_cursor queen.log_consumers, p_group_id bigint,
                                                  p_now timestamptz, p_yields timestamptz, p_claims int[], p_lease_seconds int[],
                                                  p_workers text[], p_auto_ack boolean[], p_most_bytes int)
returns table (claim int, "offset" bigint, lease_seconds int, attempt int, base_offset bigint, take int,
               created_at timestamptz, blob bytea, last_error text)
language plpgsql
set enable_sort = off
as $$
#variable_conflict use_column
declare
    c_id constant uuid := p_cursor.partition_id;
    c_max constant int := nullif(coalesce(p_queue.max_deliveries, queen.host_default_v1('max_deliveries')::int), 0);
    c_cleared constant bigint := case when p_queue.cleared_before is not null then queen.log_cleared_upto_v1(c_id) end;
begin
    return query
    with due as materialized (
        select d.place, d."offset", d.attempts, d.expiries, d.last_error, m.*,
               case when m.answer is not null then p_claims[count(m.answer) over (rows unbounded preceding)] end as claim
        from (select x.ctid as place, x."offset", x.attempts, x.last_error, x.created_at, x.blob,
                     x.expiries + (x.leased_at is not null and x.alone)::int as expiries
              from queen.log_jobs x
              where x.group_id = p_group_id and x.partition_id = c_id and x.due_at >= p_cursor.jobs_floor and x.due_at < p_now
                and (x.due_at > p_yields and x.attempts > x.failures + x.expiries + 1) is not true
              order by x.due_at, x."offset"
              limit cardinality(p_claims)
              for update skip locked) as d
        left join lateral (
            select x.base_offset, x.created_at, x.blob from queen.log_segments x
            where d.blob is null and x.partition_id = c_id and x.base_offset <= d."offset"
            order by x.base_offset desc limit 1) as s on (d."offset" <= c_cleared) is not true
        cross join lateral (
            select coalesce(s.base_offset, d."offset") as base_offset, coalesce(d.created_at, s.created_at) as created_at,
                   coalesce(d.blob, s.blob) as blob,
                   queen.log_answer_size_v1(queen.log_segment_size_v1(coalesce(d.blob, s.blob)), 1) as answer
            offset 0) as m
    ), served as materialized (
        select d.*, p_auto_ack[d.claim] as auto_ack, queen.lease_seconds_v1(p_queue, p_lease_seconds[d.claim]) as seconds,
               case when d.answer > p_most_bytes then -d.answer
                    when d.expiries >= c_max and not p_auto_ack[d.claim] then 0
                    when d.answer is not null then 1 end as take
        from due d
    ), removed as (
        delete from queen.log_jobs j using served s
        where j.ctid = s.place and (s.take is null or (s.take = 1 and s.auto_ack))
    ), leased as (
        update queen.log_jobs j
        set due_at = p_now + make_interval(secs => s.seconds), leased_at = p_now, worker_id = p_workers[s.claim],
            attempts = j.attempts + 1, expiries = s.expiries, renews = null, alone = true
        from served s
        where j.ctid = s.place and s.take >= 0 and not s.auto_ack
    )
    select s.claim, s."offset", s.seconds, s.attempts + 1, s.base_offset, s.take, s.created_at,
           case when s.take >= 0 then s.blob end, coalesce(s.last_error, '')
    from served s
    where case when s.take = 1 and s.auto_ack then queen.log_auto_ack_check_v1(s.blob) else s.take is not null end;
end
$$;
