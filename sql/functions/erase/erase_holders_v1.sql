-- erase_holders_v1: the other queues that may hold copies of a partition's messages, or get some.
--
-- Returns:    their stored names
-- Algorithm:  if an intake on the way has ended, and none has moved the copies, a queue needs the
--             partition to hold any. Ended intakes can form a loop, which `union` ends.
-- Tables:     those of the functions called (read)
-- Locks:      none
create or replace function queen.erase_holders_v1(p_queue text, p_partition text)
returns text[]
language sql stable
as $$
    with recursive below (name, is_read, moves) as (
        select p_queue collate "default", true, false
        union
        select origin.reader collate "default", below.is_read and origin.is_read,
               below.moves or origin.moves
        from below
        join queen.erase_origins_v1(p_partition) as origin on origin.source = below.name
        where origin.reader <> p_queue
    )
    select array(
        select below.name
        from below
        where below.name <> p_queue
        group by below.name
        having bool_or(below.is_read or below.moves)
            or queen.erase_finds_partition_v1(below.name, p_partition)
    );
$$;
