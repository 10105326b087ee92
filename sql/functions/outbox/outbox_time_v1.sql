-- outbox_time_v1: reads the option deliverAt as app/wire/timestamp.h does, whatever the session's
-- settings are.
--
-- Raises:     SQLSTATE 22023
create or replace function queen.outbox_time_v1(p_text text)
returns timestamptz
language plpgsql stable strict
set timezone = 'UTC' set datestyle = 'ISO, MDY'
as $$
begin
    if p_text ~ e'^[0-9]{9,10}(\\.[0-9]+)?$' then
        return to_timestamp(p_text::float8);
    elsif p_text ~ e'^[0-9]{12,13}(\\.[0-9]+)?$' then
        return to_timestamp(p_text::float8 / 1000);
    end if;
    return p_text::timestamptz;
exception when data_exception then
    raise exception 'deliverAt must be a time such as 2030-01-31T09:00:00Z, '
        'or seconds or milliseconds since 1970, found "%"',
        left(p_text, 64)
        using errcode = '22023';
end
$$;
