/* The listening socket, which spawn-fcgi or queen-pool passes as descriptor 0. */
#ifndef FCGI_LISTENER_H
#define FCGI_LISTENER_H

#include "base/settings.h"

/* Refuses to serve without tokens if strangers could reach this socket or the nginx before it. */
[[nodiscard]] bool listener_check(const struct settings *s, struct err *err);

/* Writes its address to the run directory, because only spawn-fcgi's arguments may have named it.
 * Also notes there whether the worker requires tokens. */
void listener_record(const struct settings *s);

/* Gives it up at a stop. Once all its holders have, nginx is refused at once, and so knows that no
 * worker has taken a request. One that waited in the backlog would have an unknown outcome. */
void listener_close(void);

#endif
