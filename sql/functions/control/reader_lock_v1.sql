-- reader_lock_v1: the locks of a call that may change a queue's sources.
--
-- Parameters: p_from  the option as it was sent
-- Algorithm:  a push that creates partitions takes its queues by id, so this call does too.
-- Locks, in order: that of readers_turn_v1; if there are new sources, their rows and the queue's
--             FOR UPDATE ascending by id
create or replace function queen.reader_lock_v1(p_queue text, p_from jsonb)
returns void
language plpgsql
as $$
declare
    v_stored queen.queues;
    v_wanted queen.queues;
    v_added text[];
begin
    select * into v_stored from queen.queues where queues.name = p_queue;
    v_wanted.name := p_queue;
    v_wanted.reads_from := case when jsonb_typeof(p_from) = 'array' then p_from end;
    if v_wanted.reads_from is null and v_stored.reads_from is null then
        return;
    end if;
    perform queen.readers_turn_v1(p_queue);
    v_added := array(
        select listed.stored_name
        from queen.reader_sources_v1(v_wanted) as listed
        where queen.scope_has_v1(listed.stored_name)
        except
        select listed.stored_name from queen.reader_sources_v1(v_stored) as listed
    );
    perform
    from queen.queues
    where v_added <> '{}' and queues.name = any (v_added || p_queue)
    order by queues.id
    for update;
end
$$;
