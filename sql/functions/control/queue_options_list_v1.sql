-- queue_options_list_v1: queue_options_v1 for those who build a form from it.
--
-- Returns:    the answer of GET /api/v1/resources/queue-options, as text
-- Algorithm:  default is what applies when nobody sets the option, so it includes the calling
--             host's settings.
--             Released forms and generated clients fail on a type that they do not know, so a
--             later one is a format of string.
-- Tables:     none
-- Locks:      none
create or replace function queen.queue_options_list_v1()
returns text
language sql stable
as $$
    select json_build_object(
        'options', json_agg(
            queen.json_extend_v1(
                json_build_object(
                    'name', o.option,
                    'type', case o.type when 'sources' then 'string' else o.type end,
                    'default', queen.option_unset_v1(o)),
                json_strip_nulls(
                    json_build_object(
                        'format', case o.type when 'sources' then o.type end,
                        'min', o.low,
                        'max', o.high,
                        'unit', o.unit,
                        'choices', o.choices,
                        'fields', o.fields,
                        'optional', o.default_value = 'null',
                        'keptByReplace', o.is_kept,
                        'perGroup', nullif(o.per_group, false),
                        'hasEffect', not o.is_unused,
                        'jobsDefault', queen.profile_defaults_v1('jobs') -> o.col,
                        'needsOption', o.needs_option,
                        'section', o.section,
                        'description', o.description)))
            order by o.place))::text
    from queen.queue_options_v1() as o
    where o.type <> 'object';
$$;
