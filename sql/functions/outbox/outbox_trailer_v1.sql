-- outbox_trailer_v1: the trailer of app/log/attributes.h, or ''.
--
--
-- Parameters: p_headers  of outbox_headers_v1
-- Raises:     SQLSTATE 22023 for a trace id that is no UUID
create or replace function queen.outbox_trailer_v1(p_trace_id text, p_headers text)
returns text
language plpgsql stable
as $$
begin
    if p_trace_id is null and p_headers is null then
        return '';
    elsif p_trace_id !~ '^[0-9a-fA-F]{8}(-?[0-9a-fA-F]{4}){3}-?[0-9a-fA-F]{12}$' then
        raise exception 'traceId must be a UUID, found "%"', left(p_trace_id, 64)
            using errcode = '22023';
    end if;
    return format(
        e'\n,"_queen":{%s}\n',
        concat_ws(',', '"traceId":"' || p_trace_id::uuid::text || '"', '"headers":' || p_headers));
end
$$;
