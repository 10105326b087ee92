-- sequences_behind_v1: the sequences that would give out a value again, as after a move by logical
-- replication.
--
-- Algorithm:  the tables are read in full only if the database has moved since the last repair, or
--             if their first rows show damage.
-- Tables:     system_state, those of sequences_needed_v1 (read)
-- Locks:      none
create or replace function queen.sequences_behind_v1()
returns table (sequence regclass, reached bigint, needed bigint)
language plpgsql stable
set jit = off -- queenctl doctor calls it in a session with the server's settings
as $$
begin
    if exists (
            select
            from queen.system_state s
            where s.key = 'sequences_checked' and s.value = queen.database_identity_v1()
        )
        and not exists (
            select
            from queen.sequences_needed_v1(1000) as n
            where n.needed > coalesce(pg_sequence_last_value(n.sequence), 0)
        )
    then
        return;
    end if;
    return query
    select n.sequence, r.value, n.needed
    from queen.sequences_needed_v1(null) as n,
         coalesce(pg_sequence_last_value(n.sequence), 0) as r (value)
    where n.needed > r.value;
end
$$;
