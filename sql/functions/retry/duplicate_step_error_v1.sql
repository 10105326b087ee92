-- duplicate_step_error_v1: the last error of an open message whose transaction was a duplicate.
--
-- duplicate_step_note_v1 stores this text, and reports recognise the state duplicate_step by it.
create or replace function queen.duplicate_step_error_v1()
returns text
language sql immutable
as $$
    select 'its transaction was rolled back, because it pushes a transactionId that is stored';
$$;
