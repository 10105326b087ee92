-- For pages of one tenant's queues. The names of the default tenant are the short ones.
create index queues_listed on queen.queues ((octet_length(name) > 512), name collate "C");
