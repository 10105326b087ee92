-- configure_refusal_v1: the warning for a request that may not change a protected queue, or one of
-- its groups.
--
-- Parameters: p_body     the request. override may stand among the options too, because the client
--                 libraries can send nothing beside them.
--             p_changed  the names of the options that it would change
-- Returns:    NULL if the request may change the options
create or replace function queen.configure_refusal_v1(
    p_queue queen.queues, p_body jsonb, p_admin boolean, p_changed text[]
)
returns text
language sql stable
as $$
    select format(
        'queue "%s" is protected and was not changed: %s; the call differs in %s',
        left(queen.name_plain_v1(p_queue.name), 48),
        case
            when sent.has_override then 'override needs the admin role'
            else 'an admin must send "override":true'
        end,
        array_to_string(p_changed, ', '))
    from (
        select array[lower(p_body ->> 'override'), lower(p_body -> 'options' ->> 'override')]
            && '{true,yes,on,1}'
    ) as sent (has_override)
    where p_queue.protected and not (sent.has_override and p_admin);
$$;
