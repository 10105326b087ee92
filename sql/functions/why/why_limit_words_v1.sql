-- why_limit_words_v1: how a finding names the limits that delete a queue's unread messages.
--
-- Returns:    one row: the subject of a sentence, and the options to raise
-- Tables:     queues (read)
-- Locks:      none
create or replace function queen.why_limit_words_v1(p_queue_id uuid)
returns table (subject text, options text)
language sql stable
as $$
    select words.subject, words.options
    from (
        values (false, 'An age limit', 'retentionSeconds or maxWaitTimeSeconds'),
               (true, 'An age or size limit',
                'retentionBytes, retentionSeconds or maxWaitTimeSeconds')
    ) as words (has_size_limit, subject, options)
    where words.has_size_limit = exists (
        select from queen.queues queue where queue.id = p_queue_id and queue.retention_bytes > 0
    );
$$;
