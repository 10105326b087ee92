-- configure_choice_v1: checks the options that take words from a fixed list.
--
-- Raises:     SQLSTATE 22023 for any other value
create or replace function queen.configure_choice_v1(p_option text, p_value jsonb)
returns void
language plpgsql immutable
as $$
begin
    if p_option = 'enforce'
       and not (jsonb_typeof(p_value) = 'array' and p_value <@ '["retryDelay", "maxSize", "priority"]'
                and p_value -> 3 is null) then
        raise exception 'enforce must be an array with up to three of "retryDelay", "maxSize" and "priority", found %',
            left(p_value::text, 64) using errcode = '22023';
    elsif p_option = 'retryScope' and p_value not in ('"batch"', '"message"') then
        raise exception 'retryScope must be "batch" or "message", found %', left(p_value::text, 64)
            using errcode = '22023';
    end if;
end
$$;
