-- counters_add_v1: two objects of counters, summed by name.
create or replace function queen.counters_add_v1(p_a jsonb, p_b jsonb)
returns jsonb
language sql immutable
as $$
    select coalesce(jsonb_object_agg(t.key, t.value), '{}')
    from (select e.key, sum(e.value::numeric) as value
          from (select * from jsonb_each_text(p_a) union all select * from jsonb_each_text(p_b)) as e
          group by e.key) as t;
$$;
