-- dlq_reason_set_v1: the trigger that gives a new dead letter its reason, which is the first line
-- of its dlq_text_v1. It is never empty, because an empty filter selects everything.
create or replace function queen.dlq_reason_set_v1()
returns trigger
language plpgsql
as $$
declare
    c_line constant text := split_part(left(queen.dlq_text_v1(new.error), 120), E'\n', 1);
begin
    new.reason := coalesce(nullif(rtrim(c_line, E' \t\r'), ''), '(no reason)');
    return new;
end
$$;

create or replace trigger log_dlq_set_reason before insert on queen.log_dlq
for each row when (new.reason is null)
execute function queen.dlq_reason_set_v1();
