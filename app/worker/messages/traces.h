/* Traces: what consumers note about messages (contract 2, section 4). Entry points of routes; path
 * parts come decoded. */
#ifndef WORKER_TRACES_H
#define WORKER_TRACES_H

#include "worker/core/route_call.h"

void traces_handle_add(const struct route_call *c);
void traces_handle_message(const struct route_call *c);
void traces_handle_by_name(const struct route_call *c);
void traces_handle_names(const struct route_call *c);

#endif
