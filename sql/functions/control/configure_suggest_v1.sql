-- configure_suggest_v1: the end of a message about an unknown option; NULL unless it is another
-- spelling of a known one.
create or replace function queen.configure_suggest_v1(p_name text)
returns text
language sql stable
as $$
    select format('; did you mean %s?', o.option)
    from queen.queue_options_v1() as o
    where lower(o.option) = lower(translate(p_name, '_- ', ''));
$$;
