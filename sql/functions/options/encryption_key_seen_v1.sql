-- encryption_key_seen_v1: whether a host with an encryption key has used this database.
--
-- A host without a key then refuses ephemeral messages, which no option marks as encrypted.
-- It stays true while those hosts are down. Only `queenctl forget-key` ends it.
-- Tables:     system_state (read)
-- Locks:      none
create or replace function queen.encryption_key_seen_v1()
returns boolean
language plpgsql stable
as $$
begin
    return exists (select from queen.system_state s where s.key = 'encryption_key');
end
$$;
