-- configure_rate_warnings_v1: the warning that a longer period of rateLimit starts with a gap.
--
-- Parameters: p_group  whose options have changed; NULL = those of the queue
-- Returns:    a JSON array of texts
-- Algorithm:  a group keeps only the deliveries of its current window, because a longer record
--             would cost every pop.
-- Tables:     group_usage (read)
-- Locks:      none
create or replace function queen.configure_rate_warnings_v1(
    p_old queen.queues, p_new queen.queues, p_group text default null
)
returns jsonb
language sql stable
as $$
    select coalesce(
        jsonb_agg(
            format(
                'rateLimit has a longer period now, but deliveries from more than %s s ago '
                'may not count: during the next %s s, a group can receive up to %s more messages',
                p_old.rate_limit ->> 'perSeconds', p_new.rate_limit ->> 'perSeconds',
                p_new.rate_limit ->> 'messages')),
        '[]')
    where (p_new.rate_limit ->> 'perSeconds')::int > (p_old.rate_limit ->> 'perSeconds')::int
      and exists (
          select
          from queen.group_usage as usage
          where usage.queue_id = p_new.id
            and usage.spent <> '{}'
            and coalesce(
                usage.consumer_group = p_group,
                p_new.group_overrides -> usage.consumer_group -> 'rate_limit' is null)
      );
$$;
