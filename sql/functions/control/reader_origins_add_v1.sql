-- reader_origins_add_v1: records a reader's sources, and whether its options move their copies to
-- partitions of other names. A row outlasts those options, as the copies do.
--
-- Tables:     reader_origins (insert, update)
-- Locks:      its rows of reader_origins. The caller holds the reader's row.
create or replace function queen.reader_origins_add_v1(p_reader queen.queues)
returns void
language plpgsql
as $$
declare
    c_moves_named constant boolean := not queen.reader_keeps_partition_v1(p_reader);
    c_moves_default constant boolean :=
        c_moves_named or queen.spread_in_effect_v1(p_reader.spread, p_reader.lease_scope) <> 0;
begin
    insert into queen.reader_origins as origin (reader_id, source, moves_named, moves_default)
    select p_reader.id, listed.stored_name, c_moves_named, c_moves_default
    from queen.reader_sources_v1(p_reader) as listed
    on conflict (reader_id, source)
    do update
    set moves_named = origin.moves_named or c_moves_named, moves_default = true
    where c_moves_named > origin.moves_named or c_moves_default > origin.moves_default;
end
$$;
