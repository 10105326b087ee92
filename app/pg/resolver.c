/* Host names: getaddrinfo() blocks, so a short-lived thread calls it, at most one for each name. */
#include "pg/resolver.h"

#include "base/clock.h"
#include "pg/thread.h"

#include <netdb.h>
#include <pthread.h>
#include <string.h>

enum {
    ADDRESSES_MAX = 32,
    FRESH_MS = 250,    /* an answer serves the connections that are opened together */
    PATIENCE_MS = 250, /* for a new answer, when there is an old one */
};

struct addresses {
    unsigned count;
    char text[ADDRESSES_MAX][RESOLVER_ADDRESS_SIZE];
};

/* Never freed: a thread may hold it for as long as the name server is silent. */
struct name {
    struct name *next;
    struct addresses addresses;
    int failure; /* of the last look-up, as getaddrinfo() returns it */
    bool asking;
    uint64_t asked_ms, fresh_until_ms;
    char text[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards all names */
static struct name *names;

static struct name *name_find(const char *text)
{
    struct name *name = names;
    while (name != NULL && strcmp(name->text, text) != 0)
        name = name->next;
    return name;
}

static struct name *name_add(const char *text)
{
    size_t size = strlen(text) + 1;
    struct name *name = mem_zalloc(sizeof *name + size);
    memcpy(name->text, text, size);
    name->next = names;
    names = name;
    return name;
}

static bool addresses_are_same(const struct addresses *a, const struct addresses *b)
{
    unsigned shared = 0;
    for (unsigned i = 0; i < a->count; i++)
        for (unsigned j = 0; j < b->count; j++)
            shared += strcmp(a->text[i], b->text[j]) == 0;
    return shared == a->count && shared == b->count;
}

static void *name_look_up(void *arg)
{
    struct name *name = arg;
    const struct addrinfo wanted = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    struct addresses found = {0};
    int failure = getaddrinfo(name->text, NULL, &wanted, &list);
    for (const struct addrinfo *a = list; a != NULL && found.count < ADDRESSES_MAX; a = a->ai_next)
        found.count += getnameinfo(a->ai_addr, a->ai_addrlen, found.text[found.count],
                                   RESOLVER_ADDRESS_SIZE, NULL, 0, NI_NUMERICHOST) == 0;
    if (list != NULL)
        freeaddrinfo(list);
    (void)pthread_mutex_lock(&lock);
    /* Name servers rotate their answers, but an index must keep meaning the same server. */
    if (failure != EAI_AGAIN && !addresses_are_same(&name->addresses, &found))
        name->addresses = found;
    name->failure = failure;
    name->asking = false;
    name->fresh_until_ms = clock_mono_ms() + FRESH_MS;
    (void)pthread_mutex_unlock(&lock);
    return NULL;
}

enum resolver_status resolver_address(const char *name, unsigned index,
                                      char address[RESOLVER_ADDRESS_SIZE], struct err *err)
{
    enum resolver_status status = RESOLVER_FOUND;
    (void)pthread_mutex_lock(&lock);
    uint64_t now = clock_mono_ms();
    struct name *n = name_find(name);
    if (n == NULL)
        n = name_add(name);
    if (!n->asking && now >= n->fresh_until_ms) {
        n->asked_ms = now;
        n->failure = EAI_AGAIN;
        n->asking = thread_start(name_look_up, n);
    }
    if (n->asking && (n->addresses.count == 0 || now < n->asked_ms + PATIENCE_MS)) {
        status = RESOLVER_PENDING;
        (void)err_set(err, "the name server does not answer for host name \"%s\"", name);
    } else if (n->addresses.count == 0) {
        status = RESOLVER_FAILED;
        (void)err_set(err, "could not translate host name \"%s\" to address: %s", name,
                      gai_strerror(n->failure));
    } else {
        memcpy(address, n->addresses.text[index % n->addresses.count], RESOLVER_ADDRESS_SIZE);
    }
    (void)pthread_mutex_unlock(&lock);
    return status;
}

unsigned resolver_count(const char *name)
{
    (void)pthread_mutex_lock(&lock);
    const struct name *n = name_find(name);
    unsigned count = n != NULL ? n->addresses.count : 0;
    (void)pthread_mutex_unlock(&lock);
    return count;
}
