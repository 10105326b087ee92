-- configure_v1: configure_v2 for hosts of earlier releases. They do not say who calls, so nobody is an admin.
--
-- Returns:    the answer. The warnings are kept for configure_warnings_v1 until the transaction ends.
create or replace function queen.configure_v1(p_queue text, p_body jsonb)
returns jsonb
language plpgsql
as $$
declare
    c_result constant record := queen.configure_v2(p_queue, p_body, false);
begin
    perform set_config('queen.configure_warnings', c_result.warnings::text, true);
    return c_result.answer;
end
$$;
