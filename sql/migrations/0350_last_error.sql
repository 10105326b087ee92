-- The error text of a cursor's last nack, for operators.
create type queen.nack_error as (
    "offset" bigint,  -- of the nacked message; the error is void once the cursor has passed it
    at timestamptz,
    error text
);
alter table queen.log_consumers add column last_error queen.nack_error;
