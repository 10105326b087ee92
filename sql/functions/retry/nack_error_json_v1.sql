-- nack_error_json_v1: a cursor's last error as the API shows it; NULL = none.
create or replace function queen.nack_error_json_v1(p_error queen.nack_error)
returns jsonb
language sql stable
as $$
    select case
        when p_error."offset" is not null
            then jsonb_build_object(
                'error', p_error.error,
                'at', queen.time_text_v1(p_error.at)::jsonb,
                'offset', p_error."offset")
    end;
$$;
