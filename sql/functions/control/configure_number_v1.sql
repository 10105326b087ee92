-- configure_number_v1: the number that an option's text means, such as 90, 1h30m or 5GB.
--
-- Parameters: p_unit  what the option counts, or NULL
-- Returns:    it in that unit, perhaps with a fraction; NULL unless the whole text is understood
-- Algorithm:  what has two meanings is not understood: M could be months, G a power of 1,000 or
--             of 1,024, and three decimal places could be thousands.
--             app/wire/duration.c reads the same durations, also where there is no database.
create or replace function queen.configure_number_v1(p_text text, p_unit text)
returns numeric
language plpgsql immutable
as $$
declare
    c_part constant text := '([0-9]{1,18}(?:[.][0-9]{1,2})?) *([A-Za-z]+) *';
    c_milliseconds constant jsonb := '{
        "ms": 1, "s": 1000, "sec": 1000, "secs": 1000, "second": 1000, "seconds": 1000,
        "m": 60000, "min": 60000, "mins": 60000, "minute": 60000, "minutes": 60000,
        "h": 3600000, "hr": 3600000, "hour": 3600000, "hours": 3600000,
        "d": 86400000, "day": 86400000, "days": 86400000,
        "w": 604800000, "week": 604800000, "weeks": 604800000}';
    c_bytes constant jsonb := '{
        "b": 1, "kb": 1e3, "mb": 1e6, "gb": 1e9, "tb": 1e12,
        "kib": 1024, "mib": 1048576, "gib": 1073741824, "tib": 1099511627776}';
    v_part text[];
    v_total numeric := 0;
begin
    if p_text ~ '^-?[0-9]{1,18}$' then
        return p_text::numeric;
    elsif p_unit = 'bytes' then
        v_part := regexp_match(p_text, '^[ +]*' || c_part || '$');
        return v_part[1]::numeric * (c_bytes ->> lower(v_part[2] collate "C"))::numeric;
    elsif p_unit in ('seconds', 'milliseconds') and p_text ~ ('^[ +]*(' || c_part || '){1,6}$') then
        for v_part in select regexp_matches(p_text, c_part, 'g') loop
            v_total := v_total + v_part[1]::numeric * (c_milliseconds ->> v_part[2])::numeric;
        end loop;
        return v_total * case p_unit when 'seconds' then 0.001 else 1 end;
    end if;
    return null;
end
$$;
