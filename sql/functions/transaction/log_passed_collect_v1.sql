-- log_passed_collect_v1: moves the ranges that acks have passed under p_leases into log_passed, as
-- hashes and offsets.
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
        with names as (
            select substring(v_range.named from i for 16) as name
            from generate_series(1, length(v_range.named), 16) as i
        ), added as (
            insert into queen.log_passed as k (
                partition_id, consumer_group, worker_id, hashes, offsets, lease_expires_at,
                lease_offsets)
            select v_range.partition_id, v_range.consumer_group, v_range.worker_id,
                   array_agg(s.hash), array_agg(s.place), v_range.lease_expires_at,
                   v_range.lease_offsets
            from (
                -- A key names its own message, and a hash that is named n times the n lowest.
                select mention.hash, mention.place,
                       row_number() over (partition by mention.hash order by mention.place) as nth,
                       count(*) filter (where mention.place is null)
                           over (partition by mention.hash) as named
                from (
                    select t.hash, t.place
                    from queen.log_txns_between_v1(
                        v_range.partition_id, v_range.first_offset, v_range.last_offset) as t
                    where queen.ack_key_v1(t.hash, t.place) not in (select name from names)
                    union all
                    select names.name, null
                    from names
                ) as mention
            ) as s
            where s.place is not null and s.nth > s.named
            having count(*) > 0
            on conflict (worker_id, partition_id, consumer_group)
            do update
            set hashes = k.hashes || excluded.hashes,
                offsets = case when k.offsets is not null then k.offsets || excluded.offsets end,
                lease_expires_at = excluded.lease_expires_at,
                lease_offsets = coalesce(excluded.lease_offsets, k.lease_offsets)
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
