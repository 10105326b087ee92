/* queenctl tenant: lists tenants, or deletes the data of one. */
#ifndef CTL_TENANT_H
#define CTL_TENANT_H

#include "base/settings.h"

int tenant_command(const struct settings *settings, int argc, char **argv);

#endif
