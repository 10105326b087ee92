-- flow_keys_forget_v1: deletes the rows of those of some keys that have been idle for a while.
--
-- Parameters: p_keys  NULL = none
-- Algorithm:  a key that has become idle again since then has a later wake-up for this.
-- Tables:     flow_keys (delete)
-- Locks:      the caller holds the advisory lock
create or replace function queen.flow_keys_forget_v1(p_keys text[], p_now timestamptz)
returns void
language plpgsql strict
as $$
begin
    delete from queen.flow_keys k
    where k.ctid = any (array(
                  select (
                      select x.ctid
                      from queen.flow_keys x
                      where x.key = u.key collate "C"
                      order by x.written_at desc
                      limit 1
                  )
                  from unnest(p_keys) as u (key)
              ))
      and (queen.flow_key_is_idle_v1(k)
           and k.written_at < p_now - queen.flow_idle_time_v1() / 2) is true;
end
$$;
