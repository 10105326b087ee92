-- erase_reader_reason_v1: why an erase must leave a queue that may hold copies. README.md has the
-- rule.
--
-- Parameters: p_holders  the queue of the call, and those of erase_holders_v1
--             p_erased   those of them that the call erases before this one
-- Returns:    NULL = it erases the partition of the same name there
-- Algorithm:  a source that the token does not cover counts as having the partition, so that the
--             answer tells nothing of it.
-- Tables:     queues, those of the functions called (read)
-- Locks:      none
create or replace function queen.erase_reader_reason_v1(
    p_reader text, p_partition text, p_holders text[], p_erased text[], p_override boolean
)
returns text
language sql stable
as $$
    select case
        when not queen.scope_has_v1(p_reader) then 'hidden'
        when bool_or(origin.has_copies and origin.moves) then 'repartitioned'
        when not bool_or(origin.has_copies and origin.is_read) then 'stopped'
        when bool_or(origin.has_copies and origin.source <> all (p_erased)) then 'indirect'
        when bool_or(
            case
                when origin.has_copies then false
                when not origin.is_read then queen.erase_finds_partition_v1(p_reader, p_partition)
                else origin.moves
                    or not queen.scope_has_v1(origin.source)
                    or queen.erase_finds_partition_v1(origin.source, p_partition)
            end)
            then 'shared'
        when not p_override
            and (select queues.protected from queen.queues where queues.name = p_reader)
            then 'protected'
    end
    from (
        select listed.*, listed.source = any (p_holders) as has_copies
        from queen.erase_origins_v1(p_partition) as listed
        where listed.reader = p_reader
    ) as origin;
$$;
