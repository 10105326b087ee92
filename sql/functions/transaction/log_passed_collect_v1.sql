-- log_passed_collect_v1: moves the ranges that acks have passed under p_leases into log_passed, as
-- hashes.
--
-- Parameters: p_pids, p_groups  aligned: the cursors; p_restores  as of log_ack_by_hash_v1
-- Raises:     QT006 with gaps of log_hash_gap_v1 as DETAIL
-- Tables:     log_passed_ranges (delete), log_passed (insert, update), those of log_hashes_v1 and
--             log_hash_gap_v1
-- Locks:      rows of log_passed_ranges and log_passed; the caller holds the cursors
create or replace function queen.log_passed_collect_v1(
    p_leases text[], p_pids uuid[], p_groups text[], p_restores boolean
)
returns void
language plpgsql
as $$
declare
    v_range queen.log_passed_ranges;
    v_gap jsonb;
    v_gaps jsonb[];
begin
    for v_range in
        select r.*
        from queen.log_passed_ranges r
        where r.worker_id = any (p_leases)
          and (r.partition_id, r.consumer_group) in (select * from unnest(p_pids, p_groups))
        order by r.first_offset
    loop
        -- The check shares the snapshot of the search, so that no purge comes between them.
        with added as (
            insert into queen.log_passed as k (
                partition_id, consumer_group, worker_id, hashes, lease_expires_at)
            select v_range.partition_id, v_range.consumer_group, v_range.worker_id,
                   array_agg(s.hash), v_range.lease_expires_at
            from (
                select t.hash
                from queen.log_txns_between_v1(
                    v_range.partition_id, v_range.first_offset, v_range.last_offset) as t
                except all
                select substring(v_range.named from i for 16)
                from generate_series(1, length(v_range.named), 16) as i
            ) as s
            having count(*) > 0
            on conflict (worker_id, partition_id, consumer_group)
            do update
            set hashes = k.hashes || excluded.hashes, lease_expires_at = excluded.lease_expires_at
        ), removed as (
            delete from queen.log_passed_ranges r
            where (r.worker_id, r.partition_id, r.consumer_group, r.first_offset)
                      = (v_range.worker_id, v_range.partition_id, v_range.consumer_group,
                         v_range.first_offset)
        )
        select queen.log_hash_gap_v1(
            v_range.partition_id, v_range.first_offset, v_range.last_offset, v_range.last_offset)
        into v_gap;
        if v_gap is not null and p_restores then
            v_gaps := v_gaps || v_gap;
        end if;
    end loop;
    if v_gaps is not null then
        raise exception 'purged hashes' using errcode = 'QT006', detail = to_jsonb(v_gaps)::text;
    end if;
end
$$;
