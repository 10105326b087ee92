-- search_sources_v1: where a partition's messages are stored, from the highest offset down: its
-- segments, and then the dead letters and replays of the messages that retention has removed.
--
-- Parameters: p_log_start  of the partition
--             p_below      only what starts below this offset
--             p_hash       of the transaction id that is wanted, and perhaps of another; NULL = any
--             p_group_ids  the groups whose replays are wanted
-- Returns:    failed_at    NULL for a segment of the log; for a replay, when that began
--             is_replay    blob is the segment of a replay
--             A row of log_jobs without a message gives a source without times, which no round
--             includes.
--             created_at   NULL if the segment was gone when the dead letter was filed
--             blob         the segment, or the dead letter's payload
--             ruled_out    the segment's stored hashes include none of p_hash, and it holds no
--                          replayed copy, which is also found by its original's id
--             bytes        what it takes to search it: the unpacked messages, or else the hashes
-- Algorithm:  as search_partitions_v1.
-- Tables:     log_segments, log_dlq, log_jobs, dlq_copies, those of log_hashes_v1 (read)
-- Locks:      none
create or replace function queen.search_sources_v1(
    p_partition_id uuid,
    p_log_start bigint,
    p_below bigint,
    p_hash bytea,
    p_group_ids bigint[]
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
    -- 1. The segments of the log. Their stored hashes may rule them out.
    (
        select segment.base_offset, segment.end_offset, segment.created_at,
               null::timestamptz as failed_at, segment.blob,
               null::uuid as message_id, null::bytea as transaction_id,
               hash_check.lacks is true as ruled_out,
               case
                   when hash_check.lacks then hash_check.bytes
                   else greatest(queen.log_segment_size_v1(segment.blob), length(segment.blob))
               end as bytes,
               false as is_replay
        from queen.log_segments segment
        left join lateral (
            select position(substr(p_hash, 1, 16) in hash_row.hashes) = 0
                   and (length(p_hash) = 16 or position(substr(p_hash, 17) in hash_row.hashes) = 0)
                   and (
                       select dlq_copies."offset"
                       from queen.dlq_copies
                       where dlq_copies.partition_id = segment.partition_id
                         and dlq_copies."offset" between segment.base_offset and segment.end_offset
                       order by dlq_copies."offset"
                       limit 1
                   ) is null as lacks,
                   length(hash_row.hashes) as bytes
            from queen.log_hashes_v1() as hash_row
            where p_hash is not null
              and hash_row.partition_id = segment.partition_id
              and hash_row.base_offset = segment.base_offset
            limit 1
        ) as hash_check on true
        where segment.partition_id = p_partition_id and segment.base_offset < p_below
        order by segment.base_offset desc
    )
    union all
    (
        -- 2. Below the log's start, walk down the offsets that have a dead letter or a job row.
        with recursive remnants (at) as (
            select queen.search_remnant_below_v1(
                p_partition_id, least(p_below, p_log_start), p_group_ids)
            where p_log_start > 0
            union all
            select queen.search_remnant_below_v1(p_partition_id, remnants.at, p_group_ids)
            from remnants
            where remnants.at is not null
        )
        -- 3. Take one source for each: a dead letter, or else a replay.
        select remnants.at as base_offset, remnants.at as end_offset, source.created_at,
               source.failed_at, source.payload, source.message_id, source.transaction_id,
               false as ruled_out, source.bytes, source.is_replay
        from remnants
        left join lateral (
            (
                select letter.created_at, letter.failed_at, letter.payload, letter.message_id,
                       letter.transaction_id,
                       false as is_replay,
                       coalesce(length(letter.payload), 0)
                           + coalesce(length(letter.transaction_id), 0) as bytes
                from queen.log_dlq letter
                where letter.partition_id = p_partition_id
                  and letter."offset" between remnants.at and remnants.at
                order by letter."offset" desc
            )
            union all
            select nullif(job.created_at, job.copied_at) as created_at,
                   job.copied_at as failed_at, job.blob as payload,
                   null as message_id, null as transaction_id, true as is_replay,
                   greatest(queen.log_segment_size_v1(job.blob), length(job.blob)) as bytes
            from unnest(p_group_ids) as replaying_group (id),
                 queen.job_row_v1(replaying_group.id, p_partition_id, remnants.at) as job
            where job.blob is not null
            limit 1
        ) as source on true
        where remnants.at is not null
    );
$$;
