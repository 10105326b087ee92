-- flows_tidy_v1: deletes the rows of queues and lists that have been empty for a while.
--
-- Algorithm:  a row stays while a snapshot is older than it. Without it, each step would read all
--             its old versions.
-- Tables:     flow_queues, flow_lists (delete)
-- Locks:      the caller holds the advisory lock
create or replace function queen.flows_tidy_v1()
returns void
language plpgsql
as $$
declare
    c_before constant timestamptz := clock_timestamp() - queen.flow_idle_time_v1();
    c_snapshot_age constant int := coalesce(
        age(nullif(queen.snapshot_oldest_v1(), 0)::text::xid), 0);
begin
    delete from queen.flow_queues q
    where q.ctid = any (array(
                  select (
                      select x.ctid
                      from queen.flow_queues x
                      where x.queue = e.queue and x.written_at = e.written_at
                  )
                  from queen.flow_queues_v1() as e
                  where e.due_at is null and e.written_at < c_before
              ))
      and age(q.xmin) not between 0 and c_snapshot_age;
    delete from queen.flow_lists l
    where l.ctid = any (array(
                  select (
                      select x.ctid
                      from queen.flow_lists x
                      where x.name = e.name and x.written_at = e.written_at
                  )
                  from queen.flow_lists_v1() as e
                  where isempty(e.numbers) and e.written_at < c_before
              ))
      and age(l.xmin) not between 0 and c_snapshot_age;
end
$$;
