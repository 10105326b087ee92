-- A step of its own, so that only writers of the work list wait for it.
create index log_work_shelf on queen.log_work (group_id, shelved_until, position)
    where group_id > 0 and shelved_until <= 'infinity';
