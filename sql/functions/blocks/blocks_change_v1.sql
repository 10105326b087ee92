-- blocks_change_v1: begins a change of the blocks. It gives the list a new digest, and deletes the
-- blocks that have ended.
--
-- Algorithm:  the digest is random, so that a restore cannot repeat one for another list
-- Tables:     system_state (upsert), blocks (delete)
-- Locks, in order: the digest's row, at which changes take turns; the ended blocks
create or replace function queen.blocks_change_v1()
returns void
language plpgsql
as $$
begin
    insert into queen.system_state (key, value)
    values ('blocks_digest', to_jsonb(abs(uuid_hash_extended(gen_random_uuid(), 0) / 2) + 1))
    on conflict (key) do update set value = excluded.value, updated_at = now();
    delete from queen.blocks where blocks.ends_at <= clock_timestamp();
end
$$;
