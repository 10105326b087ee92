/* Reads the host's name once. */
#include "ctl/work/identity.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

const char *identity_host(void)
{
    static char host[HOST_NAME_MAX + 1];
    if (*host == '\0')
        (void)gethostname(host, sizeof host - 1);
    return *host != '\0' ? host : "unknown";
}

const char *identity_consumer(void)
{
    static char name[HOST_NAME_MAX + sizeof ":-2147483648"];
    if (*name == '\0')
        (void)snprintf(name, sizeof name, "%s:%d", identity_host(), getpid());
    return name;
}
