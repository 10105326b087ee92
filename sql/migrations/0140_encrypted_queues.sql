-- Workers that have an encryption key poll the list of encrypted queues.
create index queues_encrypted on queen.queues (id) where encryption_enabled;
