-- reader_origins_pass_on_v1: gives the origins of a queue that is being deleted to the queues that
-- have read it, because they keep their copies of its copies.
--
-- Tables:     reader_origins (insert, update)
-- Locks, in order: the rows of those queues KEY SHARE, their rows of reader_origins
create or replace function queen.reader_origins_pass_on_v1(p_queue_id uuid, p_queue text)
returns void
language plpgsql
as $$
begin
    insert into queen.reader_origins as origin (reader_id, source, moves_named, moves_default)
    select reader.id, above.source, above.moves_named or below.moves_named,
           above.moves_default or below.moves_default
    from queen.reader_origins above
    join queen.reader_origins below on below.source = p_queue
    join queen.queues reader on reader.id = below.reader_id
    where above.reader_id = p_queue_id and above.source <> reader.name
    order by reader.id, above.source
    for key share of reader
    on conflict (reader_id, source)
    do update
    set moves_named = origin.moves_named or excluded.moves_named,
        moves_default = origin.moves_default or excluded.moves_default;
end
$$;
