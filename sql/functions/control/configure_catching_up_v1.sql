-- configure_catching_up_v1: adds `catchingUp` to an answer of configure_v2 that has a `route`.
--
-- Algorithm:  `route` gets the member only if that is true, or the reader has the option `start`.
-- Tables:     queue_sources, those of reader_is_catching_up_v1 (read)
-- Locks:      none
create or replace function queen.configure_catching_up_v1(p_answer jsonb)
returns jsonb
language plpgsql stable
as $$
declare
    v_catching_up boolean;
begin
    if not p_answer ? 'route' then
        return p_answer;
    end if;
    v_catching_up := exists (
        select
        from queen.queue_sources link
        where link.reader_id = (p_answer ->> 'queueId')::uuid
          and not link.is_leaving
          and queen.reader_is_catching_up_v1(link)
    );
    if v_catching_up or p_answer -> 'options' ? 'start' then
        p_answer := jsonb_set(p_answer, '{route,catchingUp}', to_jsonb(v_catching_up));
    end if;
    return p_answer || jsonb_build_object('catchingUp', v_catching_up);
end
$$;
