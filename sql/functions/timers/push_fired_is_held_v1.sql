-- push_fired_is_held_v1: whether a consumer could be postponing the message of a receipt.
--
-- Parameters: p_queue_id, p_fired_at  of the receipt; p_partition  as it was pushed
--             p_undelayed  it had no delay, so it is held until it is completed, and not only by a
--                 live lease
-- Tables:     those of log_catalog_named_v1, spread_partition_v1, push_fired_offset_v1 and
--             push_postponers_v1
-- Locks:      none
create or replace function queen.push_fired_is_held_v1(
    p_queue_id uuid,
    p_queue text,
    p_partition text,
    p_hash bytea,
    p_fired_at timestamptz,
    p_undelayed boolean default false
)
returns boolean
language plpgsql stable strict
set jit = off -- queen.push calls it in a session with the server's settings
as $$
begin
    return exists (
        select
        from queen.log_catalog_named_v1(
            p_queue_id, queen.spread_partition_v1(p_queue, p_partition, p_hash)) as k
        where queen.push_postponers_v1(
                  k.id,
                  queen.push_fired_offset_v1(k.id, p_hash, p_fired_at),
                  not p_undelayed, p_undelayed) <> '{}'
    );
end
$$;
