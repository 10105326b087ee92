-- lease_is_of_sqs_v1: whether an SQS receive has minted a lease id. It alone mints UUIDs of version
-- 8.
create or replace function queen.lease_is_of_sqs_v1(p_worker text)
returns boolean
language sql immutable
as $$
    select substr(p_worker, 14, 2) = '-8';
$$;
