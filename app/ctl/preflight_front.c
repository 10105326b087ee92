/* Tries the address and the certificate with the calls that nginx makes. */
#include "ctl/preflight_front.h"

#include <errno.h>
#include <linux/capability.h>
#include <netdb.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static long first_unprivileged_port(void)
{
    char text[16];
    FILE *file = fopen("/proc/sys/net/ipv4/ip_unprivileged_port_start", "re");
    bool known = file != NULL && fgets(text, sizeof text, file) != NULL;
    if (file != NULL)
        (void)fclose(file);
    return known ? strtol(text, NULL, 10) : IPPORT_RESERVED;
}

static bool check_port(const char *port, struct err *err)
{
    return strtol(port, NULL, 10) >= first_unprivileged_port() ||
           prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, CAP_NET_BIND_SERVICE, 0, 0) == 1 ||
           err_set(err, "QUEEN_PORT=%s: only root may listen there, and nginx does not run as root",
                   port);
}

static bool check_address(const char *address, struct err *err)
{
    const struct addrinfo wanted = {.ai_socktype = SOCK_STREAM,
                                    .ai_flags = strchr(address, ':') ? AI_NUMERICHOST : 0};
    struct addrinfo *found;
    int failure = getaddrinfo(address, NULL, &wanted, &found);
    if (failure != 0)
        return err_set(err, "QUEEN_BIND=%s: an address is needed: %s", address,
                       gai_strerror(failure));
    bool bound = false;
    for (const struct addrinfo *a = found; a != NULL && !bound; a = a->ai_next) {
        int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        bound = fd >= 0 && bind(fd, a->ai_addr, a->ai_addrlen) == 0;
        failure = errno;
        if (fd >= 0)
            (void)close(fd);
    }
    freeaddrinfo(found);
    return bound || err_set(err, "QUEEN_BIND=%s: this host cannot listen there: %s", address,
                            strerror(failure));
}

static bool check_addresses(const char *list, struct err *err)
{
    char address[NI_MAXHOST];
    for (struct slice word, later; settings_list_next(&list, &word);) {
        (void)snprintf(address, sizeof address, "%.*s", SLICE_ARGS(word));
        for (const char *rest = list; settings_list_next(&rest, &later);)
            if (slice_is(later, address))
                return err_set(err, "QUEEN_BIND lists %s twice", address);
        if (!check_address(address, err))
            return false;
    }
    return true;
}

static bool check_readable(const char *name, const char *path, const char *user, struct err *err)
{
    return access(path, R_OK) == 0 ||
           err_set(err, "%s=%s: TLS needs a file here that user %s can read: %s", name, path, user,
                   strerror(errno));
}

static const char *openssl_reason(void)
{
    const char *reason = ERR_reason_error_string(ERR_peek_error());
    return reason != NULL ? reason : "unreadable";
}

static bool check_certificate(SSL_CTX *tls, const struct settings *s, struct err *err)
{
    static char no_password[] = ""; /* instead of a prompt */
    SSL_CTX_set_default_passwd_cb_userdata(tls, no_password);
    ERR_clear_error();
    if (SSL_CTX_use_certificate_chain_file(tls, s->tls_certificate) != 1)
        return err_set(err, "QUEEN_TLS_CERTIFICATE=%s: a PEM certificate is needed: %s",
                       s->tls_certificate, openssl_reason());
    if (SSL_CTX_use_PrivateKey_file(tls, s->tls_key, SSL_FILETYPE_PEM) != 1 ||
        SSL_CTX_check_private_key(tls) != 1)
        return err_set(err,
                       "QUEEN_TLS_KEY=%s: the certificate's own key is needed, as PEM without a "
                       "password: %s",
                       s->tls_key, openssl_reason());
    return true;
}

static bool check_tls(const struct settings *s, const char *user, struct err *err)
{
    if (!check_readable("QUEEN_TLS_CERTIFICATE", s->tls_certificate, user, err) ||
        !check_readable("QUEEN_TLS_KEY", s->tls_key, user, err))
        return false;
    SSL_CTX *tls = SSL_CTX_new(TLS_server_method());
    if (tls == NULL)
        return err_set(err, "OpenSSL does not provide TLS: %s", openssl_reason());
    bool usable = check_certificate(tls, s, err);
    SSL_CTX_free(tls);
    return usable;
}

bool preflight_front(const struct settings *s, const char *user, struct err *err)
{
    return check_port(s->port, err) && check_addresses(s->bind, err) &&
           (*s->tls_certificate == '\0' || check_tls(s, user, err));
}
