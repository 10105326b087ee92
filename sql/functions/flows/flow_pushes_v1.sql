-- flow_pushes_v1: the pushes that have a flow and were stored.
--
-- Parameters: as of flow_jobs_add_v1
-- Returns:    key  the flow's stored name; id  the transaction id
create or replace function queen.flow_pushes_v1(
    p_pushes queen.timer_push[], p_stored uuid[], p_pushed_at timestamptz[] default null
)
returns table (
    message_id uuid,
    queue text,
    timer_key text,
    deliver_at timestamptz,
    undelayed boolean,
    flow jsonb,
    key text,
    id text,
    pushed_at timestamptz
)
language sql stable
as $$
    select p.message_id, p.queue, p.key, p.deliver_at, p.undelayed, p.flow,
           queen.name_stored_v1(queen.name_tenant_v1(p.queue), p.flow ->> 'key'),
           convert_from(p.txn, 'UTF8'), coalesce(u.pushed_at, now())
    from (select unnest(p_pushes) as push, unnest(p_pushed_at) as pushed_at) as u
    cross join lateral (select (u.push).*) as p
    where p.flow is not null and p.message_id in (select unnest(p_stored)) is true
    offset 0;
$$;
