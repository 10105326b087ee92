-- reader_json_v1: what a queue reads, as the object `route` of the answers shows it.
--
-- Tables:     none
-- Locks:      none
create or replace function queen.reader_json_v1(p_reader queen.queues)
returns jsonb
language sql stable
as $$
    select jsonb_build_object(
               'from', coalesce(
                   jsonb_agg(
                       jsonb_build_object('queue', listed.name, 'where', listed.condition)
                       order by listed.place),
                   '[]'))
        || jsonb_strip_nulls(jsonb_build_object('partitionBy', p_reader.reads_partition_by))
    from queen.reader_sources_v1(p_reader) as listed;
$$;
