-- sqs_unused_v1: those of these attributes that promise a protection which they do not give, as a
-- list; NULL = none.
create or replace function queen.sqs_unused_v1(p_attributes jsonb)
returns text
language sql stable
as $$
    select string_agg(a.name, ', ' order by a.name)
    from queen.sqs_attributes_v1() as a
    where a.is_unused and lower(p_attributes ->> a.name) not in ('', 'false');
$$;
