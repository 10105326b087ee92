-- why_advice_v1: what each state of a cursor means, and what an operator can do about it.
create or replace function queen.why_advice_v1()
returns table (state text, explanation text, remedy text)
language sql immutable
as $$
    values
        ('maintenance', 'Pop maintenance is on, so nothing is delivered.',
         'Turn pop maintenance off.'),
        ('leased', 'A consumer holds the head message and has not acknowledged it.',
         'Wait for the ack or for the lease to expire. If attempts keep rising, fix the consumer or set maxDeliveries.'),
        ('retry_pause', 'The head message failed and is waiting out its retry delay.',
         'Fix the cause of the failure and wait for the pause to end, or dead-letter the message.'),
        ('delayed', 'The head message is younger than the queue''s delayedProcessing.',
         'Wait, or lower delayedProcessing.'),
        ('window_buffer', 'The queue''s windowBuffer is still collecting messages.',
         'Wait, or lower windowBuffer.'),
        ('lease_expired', 'The last lease expired without an ack: the consumer crashed or was too slow.',
         'Restart the consumer or raise leaseTime. Set maxDeliveries to dead-letter a message that keeps crashing it.'),
        ('retrying', 'The head message was delivered but not completed, and is ready for another attempt.',
         'Fix the cause of the failure and check that a consumer is running, or dead-letter the message.'),
        ('waiting', 'Messages are ready, but no consumer of this group has taken them.',
         'Start or add consumers. If the group is no longer used, remove it.');
$$;
