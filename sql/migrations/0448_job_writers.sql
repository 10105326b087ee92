-- Every worker polls the queues that have the option spread.
create index queues_spread on queen.queues (id) where spread > 0;
