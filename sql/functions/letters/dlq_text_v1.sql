-- dlq_text_v1: an error without its leading blank lines. A message that begins with a line break
-- joins its exception's name.
create or replace function queen.dlq_text_v1(p_error text)
returns text
language plpgsql immutable
as $$
declare
    c_error constant text collate "C" := ltrim(p_error, E' \t\r\n');
begin
    if strpos(c_error, E': \n') > 0 or strpos(c_error, E': \r\n') > 0 then
        return regexp_replace(c_error, e': \\r?\\n\\s*(?!at )(?=\\S)', ': ', 'g');
    end if;
    return c_error;
end
$$;
