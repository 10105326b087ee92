-- dlq_new_ids_check_v1: checks that dead letters may return to their queue under new ids.
--
-- Raises:     22023 if one has a receipt, which was committed after the host had read the dead
--             letter. The new id is inside a compressed segment, so SQL cannot correct it.
-- Tables:     those of dlq_keeps_id_v1
-- Locks:      none
create or replace function queen.dlq_new_ids_check_v1(p_ids uuid[])
returns void
language plpgsql
as $$
begin
    if exists (select from unnest(p_ids) as u (id) where queen.dlq_keeps_id_v1(u.id)) then
        raise invalid_parameter_value
            using message = 'a dead job has a receipt, and would write again under a new id: '
            'replay it with keepId, or with queenctl jobs run';
    end if;
end
$$;
