-- why_reader_advice_v1: what each obstacle of reader_progress_v1 means, and how to remove it.
--
-- Returns:    is_fault  nobody has asked for this wait
--             The texts are formats: %1$s is the reader, %2$s its source and %3$s its group.
create or replace function queen.why_reader_advice_v1()
returns table (obstacle text, is_fault boolean, explanation text, remedy text)
language sql immutable
as $$
    values ('full', true,
            'It holds as many pending messages as its maxSize allows.',
            'Start or speed up the consumers of %1$s, or raise its maxSize.'),
           ('no_key', true,
            'A keeper lacks an encryption key.',
            'Give every host the same QUEEN_ENCRYPTION_KEY, list earlier keys in '
            'QUEEN_ENCRYPTION_OLD_KEYS, and restart the hosts that you have changed.'),
           ('unreadable', true,
            'A keeper cannot read the source.',
            'Read the keeper''s log. If a stored message is damaged, seek the group %3$s past it.'),
           ('write_failed', true,
            'PostgreSQL refuses to store the copies.',
            'Remove the cause of that error. The keepers try again every second.'),
           ('not_copying', true,
            'No keeper has copied anything for 30 seconds.',
            'Run queenctl doctor on each host. Copying needs a running keeper, and stops while '
            'the database''s disk is full.'),
           ('push_maintenance', false,
            'Push maintenance is on, so nothing is copied.',
            'Turn push maintenance off.'),
           ('source_paused', false,
            'The source is paused, which also stops its readers.',
            'Resume %2$s: set its option paused to false.'),
           ('group_paused', false,
            'Its group in the source is paused.',
            'Resume the group %3$s in %2$s.'),
           ('rate_limit', false,
            'The source''s rateLimit also applies to each reader.',
            'Wait, or raise the rateLimit of %2$s.'),
           ('max_concurrency', false,
            'The source''s maxConcurrency also applies to each reader.',
            'Wait, or raise the maxConcurrency of %2$s.'),
           ('delayed', false,
            'The messages are younger than the source''s delayedProcessing.',
            'Wait, or lower the delayedProcessing of %2$s.'),
           ('window_buffer', false,
            'The source''s windowBuffer is still collecting messages.',
            'Wait, or lower the windowBuffer of %2$s.'),
           (null, false,
            'It is catching up.',
            'Wait. If the lag grows, the source receives messages faster than the keepers copy.');
$$;
