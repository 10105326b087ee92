-- source_delete_check_v1: refuses the deletion of a queue that others read.
--
-- Raises:     SQLSTATE 22R07
-- Tables:     queues, queue_sources, those of reader_needs_source_v1 (read)
-- Locks:      none
create or replace function queen.source_delete_check_v1(p_queue text)
returns void
language plpgsql
as $$
declare
    v_count bigint;
    v_first text;
begin
    select count(*),
           min(queen.name_plain_v1(reader.name)) filter (where queen.scope_has_v1(reader.name))
    into v_count, v_first
    from queen.queues source
    join queen.queue_sources link on link.source_id = source.id
    join queen.queues reader on reader.id = link.reader_id
    where source.name = p_queue and queen.reader_needs_source_v1(link);
    if v_count > 0 then
        raise exception 'queue "%" is read by %; remove it from their option from and let '
            'them catch up, or delete it with force=true',
            left(queen.name_plain_v1(p_queue), 64),
            coalesce('"' || left(v_first, 64) || '"', 'a queue that the token does not cover')
                || case when v_count > 1 then format(' and %s more', v_count - 1) else '' end
            using errcode = '22R07';
    end if;
end
$$;
