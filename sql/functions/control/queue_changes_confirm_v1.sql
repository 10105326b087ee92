-- queue_changes_confirm_v1: forgets changes that every worker knows by now.
--
-- Parameters: p_ids  of queue_changes_pending_v1. The caller has waited since that call committed.
-- Tables:     queue_changes (delete)
-- Locks:      queue_changes FOR UPDATE ascending by id
create or replace function queen.queue_changes_confirm_v1(p_ids uuid[])
returns void
language sql
set enable_seqscan = off set enable_bitmapscan = off
as $$
    delete from queen.queue_changes c
    where c.id = any (array(
                  select x.id
                  from queen.queue_changes x
                  where x.id = any (p_ids)
                  order by x.id
                  for update
              ));
$$;
