-- flow_held_v1: a key's held jobs with one field, in the order of their release.
--
-- Parameters: p_with  concurrency or after
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_held_v1(p_key queen.flow_keys, p_with text, p_limit bigint)
returns setof queen.flow_jobs
language sql stable
as $$
    select f.*
    from queen.flow_jobs f
    where f.key = p_key.key
      and f.state = 'held'
      and f.kind = queen.flow_kind_v1(('["' || p_with || '"]')::jsonb)
      and (f.due_at, coalesce(f.turn_id, f.message_id))
          >= (case p_with when 'after' then p_key.final_due_at else p_key.limited_due_at end,
              case p_with when 'after' then p_key.final_id else p_key.limited_id end)
    order by f.due_at, coalesce(f.turn_id, f.message_id)
    limit case
        when case p_with when 'after' then p_key.final_id else p_key.limited_id end is null then 0
        else p_limit
    end;
$$;
