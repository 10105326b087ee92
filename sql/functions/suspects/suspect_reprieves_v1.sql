-- suspect_reprieves_v1: the most deliveries that a message gets beyond maxDeliveries.
create or replace function queen.suspect_reprieves_v1()
returns int
language sql immutable
as $$
    select 3;
$$;
