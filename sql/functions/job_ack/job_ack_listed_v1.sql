-- job_ack_listed_v1: job_ack_v1 for jobs that were never delivered, which a client knows from a
-- listing.
--
-- Returns:    the offsets of those items. Each completed one gets a row, so that the cursor passes
--             it.
-- Tables:     log_jobs (insert), log_partitions, log_txns (read), those of job_cursor_settle_v1
-- Locks:      the caller holds the cursor
create or replace function queen.job_ack_listed_v1(
    p_cursor queen.log_consumers,
    p_group_id bigint,
    p_offsets bigint[],
    p_hashes bytea[],
    p_statuses text[],
    out offsets bigint[]
)
language plpgsql
as $$
begin
    with listed as materialized (
        select u.*
        from queen.log_partition_v1(p_cursor.partition_id) as p,
             unnest(p_offsets, p_hashes, p_statuses) as u (off, hash, status)
        where u.off between greatest(p_cursor.committed + 1, p.log_start) and p.last_offset
          and not exists (select from queen.job_row_v1(p_group_id, p.id, u.off))
          and (u.off < p.txns_start
               or exists (
                   select from queen.log_txn_find_v1(p.id, array[u.hash], u.off, u.off, null)
               ))
    ), completed as (
        insert into queen.log_jobs (
            group_id, partition_id, "offset", due_at, ended_at, reason, hash)
        select p_group_id, p_cursor.partition_id, l.off, 'infinity', clock_timestamp(), 'completed',
               l.hash
        from listed l
        where l.status = 'completed'
          and l.off not in (select d.off from listed d where d.status = 'dlq')
        on conflict
        do nothing
    )
    select array_agg(l.off)
    into offsets
    from listed l;
    perform queen.job_cursor_settle_v1(
        p_cursor.partition_id, p_cursor.consumer_group, p_group_id, 'infinity');
end
$$;
