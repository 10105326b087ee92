-- feed_writer_xids_v1: an object with the xids of each of feed_writers_v1, by its key; NULL if
-- there is none.
--
-- Tables:     those of feed_writers_v1
-- Locks:      none
create or replace function queen.feed_writer_xids_v1()
returns jsonb
language plpgsql
as $$
begin
    return (
        select jsonb_object_agg(writer.key, writer.xids) from queen.feed_writers_v1() as writer
    );
end
$$;
