-- readers_detach_v1: ends the intake of a queue that is being deleted, and that of its readers.
-- The hidden queues of its filtered groups are deleted.
--
-- Parameters: p_force  it may have readers. They lose it from their option `from`.
-- Raises:     that of source_delete_check_v1
-- Tables:     queues (update), queue_sources (read), those of the functions called
-- Locks, in order: the queue's row FOR UPDATE, the rows of its readers, those of reader_unlink_v1
--             and reader_origins_pass_on_v1
create or replace function queen.readers_detach_v1(p_queue text, p_force boolean)
returns void
language plpgsql
as $$
declare
    v_id uuid;
    v_link queen.queue_sources;
begin
    select queues.id into v_id from queen.queues where queues.name = p_queue for update;
    perform queen.queue_delete_v2(hidden.name, null, null, null, p_force => false)
    from queen.queues hidden
    where hidden.filter_of = v_id;
    if not p_force then
        perform queen.source_delete_check_v1(p_queue);
    end if;
    update queen.queues reader
    set (reads_from, reads_where, reads_partition_by, reads_start) = (
        select jsonb_agg(kept.entry order by kept.place), reader.reads_where,
               reader.reads_partition_by, reader.reads_start
        from queen.reader_sources_v1(reader) as kept
        where kept.stored_name <> p_queue
        having count(*) > 0
    )
    where reader.id = any (
        array(select link.reader_id from queen.queue_sources link where link.source_id = v_id));
    for v_link in select * from queen.queue_sources link where link.reader_id = v_id loop
        perform queen.reader_unlink_v1(v_link);
    end loop;
    perform queen.reader_origins_pass_on_v1(v_id, p_queue);
end
$$;
