-- dlq_text_v1: an error without its leading blank lines, and with what went wrong in one line.
--
-- Algorithm:  a message that begins with a line break joins its exception's name. Indented JSON
--             loses its line breaks, and joins a line that ends in a colon. The frames of a stack
--             trace keep their lines. errorCause() in the dashboard has the same rules.
create or replace function queen.dlq_text_v1(p_error text)
returns text
language plpgsql immutable
as $$
declare
    v_error text collate "C" := ltrim(p_error, E' \t\r\n');
begin
    if strpos(v_error, E': \n') > 0 or strpos(v_error, E': \r\n') > 0 then
        v_error := regexp_replace(v_error, e': \\r?\\n\\s*(?!at )(?=\\S)', ': ', 'g');
    end if;
    if v_error ~ e'[[{]\\r?\\n' then
        v_error := regexp_replace(v_error, e':\\r?\\n(?=[[{]\\r?\\n)', ': ', 'g');
        v_error := regexp_replace(
            v_error,
            e'(?<=[[{,])\\r?\\n[ \\t]+(?!at |File ")(?=\\S)|\\r?\\n[ \\t]*(?=[]}])', '', 'g');
    end if;
    return v_error;
end
$$;
