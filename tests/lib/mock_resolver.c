/* Preloaded by tests: answers for the names that end in .test. The file MOCK_RESOLVER_FILE lists
 * their addresses. While it is empty, the name server is silent. */
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

typedef int look_up(const char *, const char *, const struct addrinfo *, struct addrinfo **);

static void addresses_await(char *line, int size)
{
    const char *path = getenv("MOCK_RESOLVER_FILE");
    for (*line = '\0'; path != NULL && *line == '\0'; usleep(10000)) {
        FILE *file = fopen(path, "re");
        if (file == NULL)
            return;
        if (fgets(line, size, file) == NULL)
            *line = '\0';
        (void)fclose(file);
    }
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *wanted,
                struct addrinfo **found)
{
    look_up *real = (look_up *)dlsym(RTLD_NEXT, "getaddrinfo");
    if (name == NULL || strstr(name, ".test") == NULL)
        return real(name, service, wanted, found);
    char line[256], *rest;
    addresses_await(line, sizeof line);
    struct addrinfo **end = found;
    *found = NULL;
    for (char *at = strtok_r(line, " ", &rest); at != NULL; at = strtok_r(NULL, " ", &rest))
        if (real(at, service, wanted, end) == 0)
            while (*end != NULL)
                end = &(*end)->ai_next;
    return *found != NULL ? 0 : EAI_NONAME;
}
