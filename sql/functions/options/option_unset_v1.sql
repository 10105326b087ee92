-- option_unset_v1: the value that applies while nobody has set an option, also by the calling
-- host's settings.
--
-- Parameters: p_spec  its row of queue_options_v1
create or replace function queen.option_unset_v1(p_spec record)
returns jsonb
language plpgsql stable
as $$
declare
    c_setting constant text := queen.host_default_v1(p_spec.col);
begin
    return coalesce(
        case p_spec.type when 'integer' then to_jsonb(c_setting::int) else to_jsonb(c_setting) end,
        p_spec.unset_value,
        p_spec.default_value);
end
$$;
