-- why_advice_v1: what each state of a cursor means, and what an operator can do about it.
--
-- A name with a slash is a case of the state before the slash. The last states concern a whole
-- queue.
create or replace function queen.why_advice_v1()
returns table (state text, explanation text, remedy text)
language sql immutable
as $$
    values ('maintenance',
            'Pop maintenance is on, so nothing is delivered.',
            'Turn pop maintenance off.'),
           ('leased',
            'A consumer holds the head message and has not acknowledged it.',
            'Wait for the ack or for the lease to expire. If the consumer is gone or hangs, '
            'an admin can end the lease.'),
           ('leased/first',
            'A consumer has this batch, and no recent ack shows how long the group needs. '
            'Many clients ack only at the end of a batch.',
            'Wait for the first ack. If the handler never finishes, an admin can end the lease.'),
           ('leased/working',
            'A consumer is working on this batch. By the pace of the recent acks, '
            'its next one is not overdue.',
            'Wait for the acks.'),
           ('leased/renewed',
            'A consumer holds the head message, and renews its lease.',
            'Wait for the ack. If the handler never finishes, an admin can end the lease.'),
           ('leased/slow',
            'The batch is being done again, because a consumer needed longer than its lease and '
            'its ack was refused.',
            'Raise leaseTime, renew the lease while the handler runs, or pop a smaller batch.'),
           ('leased/deleted',
            'A consumer holds a batch whose messages have been deleted since. '
            'The messages behind it wait until that lease ends.',
            'Wait for the ack or for the lease to expire. If the consumer is gone or hangs, '
            'an admin can end the lease.'),
           ('leased/retry',
            'A consumer holds a retry of this partition, which runs one message at a time.',
            'Wait for the ack or for the lease to expire. If the consumer is gone or hangs, '
            'an admin can end the lease.'),
           ('crash_loop/head',
            'Leases of the head message keep expiring: it crashes its consumer, '
            'or takes longer than leaseTime.',
            'Set maxDeliveries, for example to 2, or dead-letter the head message. '
            'If the consumer is only slow, raise leaseTime.'),
           ('crash_loop/batch',
            'Leases of this batch keep expiring: one of its messages crashes the consumer, or the '
            'batch takes longer than leaseTime. The cause can be any message of the lease, '
            'not only the head.',
            'Set maxDeliveries, for example to 2. Queen then delivers the batch one message at a '
            'time, and dead-letters the one that keeps crashing, '
            'or drops it if dead letters are off. If the consumer is only slow, raise leaseTime.'),
           ('crash_loop/limited',
            'Leases keep expiring here. maxDeliveries is set, so Queen will deliver these messages '
            'one at a time and set aside the one that keeps crashing the consumer. It cannot '
            'tell that one from messages that crash with it if maxDeliveries is 1, or if the cause '
            'is in another queue or group.',
            'Keep the consumer running. To speed this up, lower maxDeliveries as far as 2, '
            'or end each lease once its consumer has died.'),
           ('crash_loop/turn',
            'This message has used up maxDeliveries, but other messages may have caused its '
            'crashes. It waits for its turn to run without them.',
            'Keep the consumer running. The wait ends after ten times its lease at most, '
            'or five minutes if that is longer.'),
           ('crash_loop/conflated',
            'Leases keep expiring: the newest message crashes its consumer, or takes longer than '
            'leaseTime. This group conflates, so maxDeliveries does not apply.',
            'Fix the consumer, push a newer message, or seek this partition to the end.'),
           ('duplicate_step',
            'The consumer runs, but its transaction is rolled back: it pushes a '
            'transactionId that is stored already. This happens when a seek makes '
            'a step with fixed ids run again.',
            'Let the consumer ack the message alone when its transaction is a duplicate, or seek '
            'past the messages whose results are stored. To store them again, push with new ids.'),
           ('paused',
            'The queue is paused, so nothing is delivered. Pushes and acks continue.',
            'Resume the queue: set the option paused to false.'),
           ('group_paused',
            'This group is paused, so nothing is delivered to it.',
            'Resume the group.'),
           ('max_concurrency',
            'The group holds as many leases as maxConcurrency allows.',
            'Wait for a lease to end, or raise maxConcurrency. More consumers do not help.'),
           ('rate_limit',
            'The group has received as many messages as rateLimit allows.',
            'Wait, or raise rateLimit. More consumers do not help.'),
           ('retry_pause',
            'A message failed and is waiting out its retry delay.',
            'Fix the cause of the failure and wait for the pause to end, '
            'or dead-letter the message.'),
           ('delayed',
            'The head message is younger than the queue''s delayedProcessing.',
            'Wait, or lower delayedProcessing.'),
           ('window_buffer',
            'The queue''s windowBuffer is still collecting messages.',
            'Wait, or lower windowBuffer.'),
           ('lease_expired',
            'The last lease expired without an ack: the consumer crashed or was too slow.',
            'Restart the consumer or raise leaseTime. '
            'Set maxDeliveries to dead-letter a message that keeps crashing it.'),
           ('lease_expired/slow',
            'The consumer is alive, but needs longer than its lease. '
            'Its acks arrive too late and are refused.',
            'Raise leaseTime, renew the lease while the handler runs, or pop a smaller batch.'),
           ('retrying',
            'The head message was delivered but not completed, and is ready for another attempt.',
            'Fix the cause of the failure and check that a consumer is running, '
            'or dead-letter the message.'),
           ('waiting',
            'Messages are ready, but no consumer of this group has taken them.',
            'Start or add consumers.'),
           ('waiting/working',
            'A batch has just been acked, and a waiting consumer is about to take the next.',
            'Wait for the acks.'),
           ('waiting/idle',
            'Messages have been ready for over an hour, '
            'and no consumer of this group has been active in that time.',
            'Start its consumers. If the group is no longer used, remove it. '
            'Check first how many messages a consumer that returns would receive again or miss.'),
           ('waiting/absent',
            'A pop by namespace or task, or a seek, has subscribed this group, and it has not '
            'popped this queue yet. Only retention waits for it.',
            'Start its consumers. If the group is no longer used, delete it.'),
           ('awaiting_copy',
            'The messages wait for a keeper, which copies the matches into a reading queue.',
            'This needs no consumer. If the reader stays behind, the finding reader_behind says '
            'why.'),
           ('full',
            'The queue holds as many pending messages as maxSize allows, '
            'so pushes are refused with 429.',
            'Get the group that holds the queue back moving, or raise maxSize.'),
           ('no_key',
            'The queue is encrypted and this host has no key, so it refuses pushes with 503.',
            'Set QUEEN_ENCRYPTION_KEY on every host and reload, '
            'or set encryptionEnabled to false.'),
           ('no_consumer',
            'Messages are overdue or were deleted unread by an age or size limit, '
            'and no consumer is subscribed to this queue.',
            'Start a consumer. If one is running, check that it and the producer use the same '
            'queue name and tenant. If the queue was created by mistake, '
            'push its messages to the right one and delete it.'),
           ('retries_waiting',
            'Failed or postponed messages have stepped aside, and return when their pause ends.',
            'Fix the cause of the failures and wait. They are listed as timers, '
            'and cancelling one drops its message.'),
           ('schedules_overdue',
            'A schedule of this queue is overdue: its tick has not been pushed.',
            'Check that a keeper runs, that timersFireEnabled is on and that the disk is not full. '
            'If the schedule has a lastError, correct that.');
$$;
