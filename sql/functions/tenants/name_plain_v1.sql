-- name_plain_v1: a stored name as its tenant knows it, without the 37 bytes before it and the 476
-- after it.
create or replace function queen.name_plain_v1(p_stored text)
returns text
language sql immutable
as $$
    select case
        when octet_length(p_stored) > 512 then left(substr(p_stored, 38), -476)
        else p_stored
    end;
$$;
