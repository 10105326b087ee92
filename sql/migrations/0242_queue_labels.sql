-- Labels the queues with a dotted name that have neither a namespace nor a task. A queue with one label was
-- labelled by its user, and stays as it is. Functions are installed after migrations, so none is used here.
update queen.queues q
set namespace = split_part(n.plain, '.', 1), task = split_part(n.plain, '.', 2)
from (select x.id, case when octet_length(x.name) > 512 then left(substr(x.name, 38), -476) else x.name end as plain
      from queen.queues x
      where x.namespace = '' and x.task = '' and position('.' in x.name) > 0
      order by x.id for no key update) as n
where q.id = n.id;
