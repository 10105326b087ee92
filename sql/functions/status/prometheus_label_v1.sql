-- prometheus_label_v1: name="value", the value escaped as the text format 0.0.4 demands.
create or replace function queen.prometheus_label_v1(p_name text, p_value text)
returns text
language sql immutable
as $$
    select p_name || '="' || replace(replace(replace(p_value, e'\\', e'\\\\'), '"', e'\\"'), chr(10), e'\\n') || '"';
$$;
