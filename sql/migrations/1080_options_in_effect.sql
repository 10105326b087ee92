-- commits with the functions
-- retryDelay, maxSize and priority always apply now. Before, a queue's list enforce had to name
-- them. Without a list, the host's QUEEN_DEFAULT_ENFORCE decided, which migrate passes on as
-- queen.enforce. migrate has named the queues that lose a maxSize (app/ctl/migrate_steps.h).
drop trigger if exists queue_size_limited on queen.queues;

with dormant as (
    select id, retry_delay, priority, max_size,
           -- With retryMode "later", the pause applied without the list.
           ('retryDelay' <> all (enforce) and retry_mode is distinct from 'later') is true
               as has_no_pause,
           ('priority' <> all (enforce)) is true as has_no_priority,
           not coalesce(
               'maxSize' = any (enforce),
               current_setting('queen.enforce', true) like '%maxSize%',
               false) as has_no_limit
    from queen.queues
),
-- A queue that differs from its last definition would seem to be changed by an operator.
definitions as (
    update queen.queue_definitions definition
    set options = definition.options - 'enforce' || (
        select coalesce(jsonb_object_agg(option.name, 0), '{}')
        from (
            values ('retryDelay', dormant.retry_delay, dormant.has_no_pause),
                   ('priority', dormant.priority, dormant.has_no_priority),
                   ('maxSize', dormant.max_size, dormant.has_no_limit)
        ) as option (name, stored, is_dormant)
        where option.is_dormant and definition.options -> option.name = to_jsonb(option.stored)
    )
    from dormant
    where dormant.id = definition.queue_id and definition.options ? 'enforce'
)
update queen.queues
set retry_delay = case when dormant.has_no_pause then 0 else queues.retry_delay end,
    priority = case when dormant.has_no_priority then 0 else queues.priority end,
    max_size = case when dormant.has_no_limit then 0 else queues.max_size end
from dormant
where dormant.id = queues.id
  and (dormant.has_no_pause and queues.retry_delay <> 0
       or dormant.has_no_priority and queues.priority <> 0
       or dormant.has_no_limit and queues.max_size <> 0);

-- configure refuses any other value now, also in an exported file.
update queen.queues set retention_sink_hold = '' where retention_sink_hold <> '';
update queen.queue_definitions
set options = options - 'retentionSinkHold'
where options ? 'retentionSinkHold';

-- In 0.4.0, spread 0 asked for order. Later releases stored that wish as this leaseScope.
update queen.queues
set lease_scope = 'partition'
where profile = 'jobs' and lease_scope is null and spread = 0;

alter table queen.queues drop column enforce;
