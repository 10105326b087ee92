-- why_limit_words_v1: how a finding names the limits that delete a queue's unread messages.
--
-- Returns:    one row: the subject of a sentence, and the options to raise, if any is set
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.why_limit_words_v1(p_queue_id uuid)
returns table (subject text, options text)
language sql stable
as $$
    select words.subject, words.options
    from queen.queues queue
    cross join lateral (
        values (1, queue.retention_bytes > 0, 'An age or size limit',
                'retentionBytes, retentionSeconds or maxWaitTimeSeconds'),
               (2, queue.retention_seconds > 0 or queue.max_wait_time_seconds > 0, 'An age limit',
                'retentionSeconds or maxWaitTimeSeconds'),
               (3, true, 'A forced truncation or an earlier limit', null)
    ) as words (rank, applies, subject, options)
    where queue.id = p_queue_id and words.applies
    order by words.rank
    limit 1;
$$;
