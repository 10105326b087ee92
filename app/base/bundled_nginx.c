/* Reads the bundled nginx's pid file, and the configuration from nginx/nginx.conf.template. */
#include "base/bundled_nginx.h"

#include "base/exposure.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A file that cannot be read gives an empty text. */
static void line_read(const char *path, char line[PATH_MAX])
{
    FILE *file = fopen(path, "re");
    if (file == nullptr || fgets(line, PATH_MAX, file) == nullptr)
        *line = '\0';
    if (file != nullptr)
        (void)fclose(file);
}

/* The number in an old pid file may have gone to another program. */
pid_t bundled_nginx_master(const char *run_dir)
{
    char path[PATH_MAX], title[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/nginx.pid", run_dir);
    line_read(path, title);
    pid_t pid = (pid_t)strtol(title, nullptr, 10);
    (void)snprintf(path, sizeof path, "/proc/%d/cmdline", (int)pid);
    line_read(path, title);
    (void)snprintf(path, sizeof path, " -c %s/nginx.conf ", run_dir);
    bool is_master = strstr(title, "nginx: master process") == title;
    return is_master && strstr(title, path) != nullptr ? pid : 0;
}

/* Takes ADDRESS:PORT, where an IPv6 address has brackets. A port alone is on all addresses. */
static bool listen_is_loopback(char *address)
{
    char *port = strrchr(address, ':');
    if (port == nullptr)
        return false;
    *port = '\0';
    address[strcspn(address, "]")] = '\0';
    return exposure_is_loopback(address + (*address == '['));
}

struct bundled_nginx_reach bundled_nginx_reach(const char *run_dir)
{
    char line[PATH_MAX], address[320];
    (void)snprintf(line, sizeof line, "%s/nginx.conf", run_dir);
    FILE *file = bundled_nginx_master(run_dir) != 0 ? fopen(line, "re") : nullptr;
    if (file == nullptr)
        return (struct bundled_nginx_reach){};
    struct bundled_nginx_reach reach = {.every_name = true};
    while (fgets(line, sizeof line, file) != nullptr) {
        if (sscanf(line, " listen %319[^ ;]", address) == 1 && !listen_is_loopback(address))
            reach.beyond_loopback = true;
        if (strstr(line, "QUEEN_HOST_NAMES") != nullptr) /* the answer to a foreign name */
            reach.every_name = false;
    }
    (void)fclose(file);
    return reach;
}
