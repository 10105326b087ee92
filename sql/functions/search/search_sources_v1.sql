-- search_sources_v1: where a partition's messages are stored, from the highest offset down: its
-- segments, and then the dead letters and replays of the messages that retention has removed.
--
-- Parameters: p_log_start  of the partition
--             p_below      only what starts below this offset
--             p_hash       of the transaction id that is wanted; NULL = any
--             p_group_ids  the groups whose replays are wanted
-- Returns:    failed_at    NULL for a segment of the log; for a replay, when that began
--             is_replay    blob is the segment of a replay
--             A row of log_jobs without a message gives a source without times, which no round
--             includes.
--             created_at   NULL if the segment was gone when the dead letter was filed
--             blob         the segment, or the dead letter's payload
--             ruled_out    the segment's stored hashes do not include p_hash, and it holds no
--             replayed copy, which is also found by its original's id
--             bytes        what it takes to search it: the unpacked messages, or else the hashes
-- Algorithm:  as search_partitions_v1.
-- Tables:     log_segments, log_dlq, log_jobs, dlq_copies, those of log_hashes_v1 (read)
-- Locks:      none
create or replace function queen.search_sources_v1(
    p_partition_id uuid,
    p_log_start bigint,
    p_below bigint,
    p_hash bytea,
    p_group_ids bigint[] default '{}'
)
returns table (
    base_offset bigint,
    end_offset bigint,
    created_at timestamptz,
    failed_at timestamptz,
    blob bytea,
    message_id uuid,
    transaction_id bytea,
    ruled_out boolean,
    bytes bigint,
    is_replay boolean
)
language sql stable
as $$
    (
        select s.base_offset, s.end_offset, s.created_at, null::timestamptz, s.blob, null::uuid,
               null::bytea, h.lacks is true,
               case
                   when h.lacks then h.bytes
                   else greatest(queen.log_segment_size_v1(s.blob), length(s.blob))
               end,
               false
        from queen.log_segments s
        left join lateral (
            select position(p_hash in t.hashes) = 0
                   and (
                       select c."offset"
                       from queen.dlq_copies c
                       where c.partition_id = s.partition_id
                         and c."offset" between s.base_offset and s.end_offset
                       order by c."offset"
                       limit 1
                   ) is null as lacks,
                   length(t.hashes) as bytes
            from queen.log_hashes_v1() as t
            where p_hash is not null
              and t.partition_id = s.partition_id
              and t.base_offset = s.base_offset
            limit 1
        ) as h on true
        where s.partition_id = p_partition_id and s.base_offset < p_below
        order by s.base_offset desc
    )
    union all
    (
        with recursive remnants (at) as (
            select queen.search_remnant_below_v1(
                p_partition_id, least(p_below, p_log_start), p_group_ids)
            where p_log_start > 0
            union all
            select queen.search_remnant_below_v1(p_partition_id, r.at, p_group_ids)
            from remnants r
            where r.at is not null
        )
        select r.at, r.at, m.created_at, m.failed_at, m.payload, m.message_id, m.transaction_id,
               false, m.bytes, m.is_replay
        from remnants r
        left join lateral (
            (
                select d.created_at, d.failed_at, d.payload, d.message_id, d.transaction_id,
                       false as is_replay,
                       coalesce(length(d.payload), 0)
                           + coalesce(length(d.transaction_id), 0) as bytes
                from queen.log_dlq d
                where d.partition_id = p_partition_id and d."offset" between r.at and r.at
                order by d."offset" desc
            )
            union all
            select nullif(j.created_at, j.copied_at), j.copied_at, j.blob, null, null, true,
                   greatest(queen.log_segment_size_v1(j.blob), length(j.blob))
            from unnest(p_group_ids) as g (id), queen.job_row_v1(g.id, p_partition_id, r.at) as j
            where j.blob is not null
            limit 1
        ) as m on true
        where r.at is not null
    );
$$;
