-- configure_weakened_v1: the safeguards of a queue that a change of its options weakens.
--
-- Returns:    a text for each
-- Algorithm:  compares what is in effect, so retentionEnabled counts.
--             A period is weakened either way: a longer one keeps what should go, a shorter one
--             deletes sooner. The same holds for retentionBytes.
-- Tables:     none
-- Locks:      none
create or replace function queen.configure_weakened_v1(p_old queen.queues, p_new queen.queues)
returns text[]
language sql stable
as $$
    with effective (is_new, place, option, amount) as ( -- amount 0 = off
        select s.is_new, e.*
        from (values (false, p_old), (true, p_new)) as s (is_new, q)
        cross join lateral (
            values (1, 'encryptionEnabled', (s.q).encryption_enabled::int),
                   (2, 'retentionSeconds', (s.q).retention_seconds * (s.q).retention_enabled::int),
                   (3, 'completedRetentionSeconds',
                    (s.q).completed_retention_seconds * (s.q).retention_enabled::int),
                   (4, 'maxWaitTimeSeconds', (s.q).max_wait_time_seconds),
                   (5, 'maxSize', (s.q).max_size),
                   (6, 'protected', ((s.q).protected is true)::int),
                   (7, 'retentionKeepLast', coalesce((s.q).retention_keep_last, 0)),
                   (8, 'retentionBytes', queen.queue_byte_limit_v1(s.q))
        ) as e
    )
    select array(
        select case
            when o.option in ('encryptionEnabled', 'protected')
                then format('%s was turned off', o.option)
            when n.amount = 0 then format('%s %s is no longer in effect', o.option, o.amount)
            else format(
                    '%s was %s from %s to %s', o.option,
                    case when n.amount > o.amount then 'raised' else 'lowered' end,
                    o.amount, n.amount)
        end
        from effective o
        join effective n on n.place = o.place and n.is_new and not o.is_new
        where o.amount > 0
          and n.amount <> o.amount
          and not (o.option = 'maxSize' and n.amount between 1 and o.amount)
          and not (o.option = 'retentionKeepLast' and n.amount > o.amount)
        order by o.place
    );
$$;
