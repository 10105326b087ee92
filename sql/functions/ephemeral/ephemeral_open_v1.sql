-- ephemeral_open_v1: locks a queue for a push or pop, creating it if needed, and drops its expired
-- messages.
--
-- Returns:    its id
-- Tables:     ephemeral_queues (insert, update), those of ephemeral_expire_v1
-- Locks:      the queue's row
create or replace function queen.ephemeral_open_v1(p_name text, p_options jsonb)
returns uuid
language plpgsql
as $$
declare
    v_id uuid;
begin
    insert into queen.ephemeral_queues as q (name)
    values (p_name)
    on conflict (name)
    do update
    set used_at = excluded.used_at
    returning q.id
    into v_id;
    perform queen.ephemeral_expire_v1(v_id, p_options);
    return v_id;
end
$$;
