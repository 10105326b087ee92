-- queue_size_forget_v1: deletes the count that queue_size_v1 has stored.
--
-- Tables:     queue_sizes (delete)
-- Locks:      that row SKIP LOCKED
create or replace function queen.queue_size_forget_v1(p_queue_id uuid)
returns void
language plpgsql
as $$
begin
    delete from queen.queue_sizes s
    where s.ctid = (
              select x.ctid
              from queen.queue_sizes x
              where x.queue_id = p_queue_id
                and x.counted_at = (
                    select c.counted_at from queen.queue_size_stored_v1(p_queue_id) as c
                )
              for update skip locked
          );
end
$$;
