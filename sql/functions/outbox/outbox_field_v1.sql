-- outbox_field_v1: returns an argument of queen.push if it has 1 to p_limit bytes of UTF-8.
--
-- Raises:     SQLSTATE 22023 otherwise
create or replace function queen.outbox_field_v1(p_field text, p_value text, p_limit int)
returns text
language plpgsql stable
as $$
declare
    c_bytes constant int := coalesce(length(convert_to(p_value, 'UTF8')), 0);
begin
    if c_bytes not between 1 and p_limit then
        raise exception '% has % bytes; 1 to % are allowed', p_field, c_bytes, p_limit
            using errcode = '22023';
    end if;
    return p_value;
end
$$;
