-- follows the functions
-- Nothing reserves room under maxSize. The table queues is locked first, as the deletion of a queue does.
lock table queen.queues;
drop table queen.queue_admissions;
