-- dlq_selects_v1: whether the filters by group, time, reason and cause select a dead letter. The
-- planner inlines it.
--
-- Parameters: p_letter  pass a row d of log_dlq as row(d.*), so that the conditions can use an
--                 index
--             p_group .. p_cause  as for dlq_matching_v1
create or replace function queen.dlq_selects_v1(
    p_letter queen.log_dlq,
    p_group text,
    p_from timestamptz,
    p_to timestamptz,
    p_reason text,
    p_cause text
)
returns boolean
language sql immutable
as $$
    select (coalesce(p_group, '') = '' or p_letter.consumer_group = p_group)
    and (p_reason = '' or p_letter.reason = p_reason)
    and (p_from is null or p_letter.failed_at >= p_from)
    and (p_to is null or p_letter.failed_at <= p_to)
    and (p_cause = '' or queen.dlq_cause_v1(p_letter.error) = p_cause);
$$;
