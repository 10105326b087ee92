-- ack_retry_note_v1: notes on the cursor what a row would hold for a retry in a job queue.
--
-- Parameters: p_cursor  locked, as it was before the ack that released it
--             p_offset  the nacked message
-- Algorithm:  job_find_v1 needs the hash, because a pause can outlast the stored hashes.
--             A message that has failed in the middle of its batch keeps that attempt, although the
--             next delivery starts at another offset. lease_spans_v1 has those that expired.
-- Tables:     log_consumers (update), those of log_hashes_v1
-- Locks:      none; the caller holds the cursor
create or replace function queen.ack_retry_note_v1(
    p_cursor queen.log_consumers, p_offset bigint, p_is_unstarted boolean
)
returns void
language plpgsql
as $$
declare
    c_hash constant bytea := (
        select substr(stored.hashes, 16 * (p_offset - stored.base_offset)::int + 1, 16)
        from queen.log_hashes_v1() as stored
        where stored.partition_id = p_cursor.partition_id and stored.base_offset <= p_offset
        order by stored.base_offset desc
        limit 1
    );
begin
    update queen.log_consumers consumer
    set retry_offset = p_offset,
        retry_hash = c_hash,
        attempt_offset = case
            when p_offset = consumer.committed + 1 then p_offset
            else consumer.attempt_offset
        end,
        attempt_count = case
            when p_offset = consumer.committed + 1 and p_offset > consumer.attempt_offset
                then (not p_is_unstarted)::int
            else consumer.attempt_count
        end,
        shelved = queen.log_unshelve_v1(row(consumer.*))
    where consumer.partition_id = p_cursor.partition_id
      and consumer.consumer_group = p_cursor.consumer_group
      and consumer.generation = p_cursor.generation;
end
$$;
