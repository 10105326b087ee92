/* How this process names itself to the broker, in its heartbeats and as the holder of leases. */
#ifndef CTL_WORK_IDENTITY_H
#define CTL_WORK_IDENTITY_H

/* Both texts live as long as the process. */
const char *identity_host(void);

/* Such as "web-1:4711". */
const char *identity_consumer(void);

#endif
