-- bookmark_lifetime_v1: how long a scan may resume at its bookmark before it starts from the
-- beginning again.
create or replace function queen.bookmark_lifetime_v1()
returns interval
language sql immutable
as $$
    select interval '1 minute';
$$;
