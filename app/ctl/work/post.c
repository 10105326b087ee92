/* One POST for each job, and the outcome that its answer means. */
#include "ctl/work/post.h"

#include "base/version.h"
#include "ctl/remote/client.h"
#include "ctl/remote/terminal.h"
#include "ctl/work/attributes.h"
#include "ctl/work/signing.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <time.h>

enum { CONNECT_TIMEOUT_S = 10, DELAY_MAX_S = 365 * 86400 };

struct exchange {
    struct job *job;
    CURL *curl;
    struct buf body;        /* the start of the answer's */
    struct buf retry_after; /* a C string, or empty without such a header */
    char error[CURL_ERROR_SIZE];
};

static size_t exchange_receive(const char *bytes, size_t size, size_t count, void *context)
{
    struct exchange *exchange = context;
    job_keep_output(&exchange->body, (struct slice){bytes, size * count});
    return size * count;
}

/* CURLINFO_RETRY_AFTER gives 0 for a missing header too, and newer versions limit it to hours. */
static size_t exchange_receive_header(const char *line, size_t size, size_t count, void *context)
{
    const struct slice name = SLICE_LITERAL("Retry-After:");
    struct exchange *exchange = context;
    size_t length = size * count;
    if (length > name.n && strncasecmp(line, name.p, name.n) == 0) {
        buf_clear(&exchange->retry_after);
        buf_put_slice(&exchange->retry_after,
                      slice_trim((struct slice){line + name.n, length - name.n}));
        buf_putc(&exchange->retry_after, '\0');
    }
    return length;
}

static int exchange_progress(void *context, curl_off_t to_receive, curl_off_t received,
                             curl_off_t to_send, curl_off_t sent)
{
    (void)to_receive, (void)received, (void)to_send, (void)sent;
    const struct exchange *exchange = context;
    return job_is_cancelled(exchange->job);
}

/* The seconds that Retry-After asks for, or 0 without a valid one. They are at least 1, so that a
 * date in the past does not make the job spin. */
static int64_t exchange_delay_s(const struct exchange *exchange)
{
    const char *text = exchange->retry_after.p;
    if (text == NULL || *text == '\0')
        return 0;
    char *end;
    double seconds = strtod(text, &end);
    if (*end != '\0' || text[strspn(text, "-.0123456789")] != '\0') {
        time_t date = curl_getdate(text, NULL);
        if (date < 0)
            return 0;
        seconds = (double)(date - time(NULL));
    }
    if (seconds < 1 || seconds > DELAY_MAX_S)
        return seconds < 1 ? 1 : DELAY_MAX_S;
    int64_t whole = (int64_t)seconds;
    return whole + ((double)whole < seconds);
}

static const char *exchange_error(const struct exchange *exchange, CURLcode result)
{
    return *exchange->error != '\0' ? exchange->error : curl_easy_strerror(result);
}

/* Each job has a connection of its own, and no proxy. Only then does "nothing was sent" tell an
 * unreachable URL from a job that crashed its handler: libcurl resends a request whose kept
 * connection was closed, and a proxy answers in the URL's place. */
static void exchange_open(struct exchange *exchange, const struct post *post)
{
    CURL *curl = exchange->curl = curl_easy_init();
    if (curl == NULL)
        die("out of memory");
    curl_easy_setopt(curl, CURLOPT_URL, post->url);
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, exchange->error);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_TIMEOUT_S);
    if (post->authorities != NULL)
        curl_easy_setopt(curl, CURLOPT_CAINFO, post->authorities);
}

static void exchange_close(struct exchange *exchange)
{
    curl_easy_cleanup(exchange->curl);
    buf_free(&exchange->body);
    buf_free(&exchange->retry_after);
}

static CURLcode exchange_post(struct exchange *exchange, const struct post *post,
                              const struct buf *lines)
{
    CURL *curl = exchange->curl;
    struct curl_slist *headers = NULL;
    for (size_t at = 0; at < lines->n; at += sizeof(char *))
        if ((headers = curl_slist_append(headers, *(char **)(void *)(lines->p + at))) == NULL)
            die("out of memory");
    struct slice payload = job_payload(exchange->job);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "queenctl/" QUEEN_VERSION);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)payload.n);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, payload.p);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, (long)post->handler.timeout_s);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, exchange_receive);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, exchange);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, exchange_receive_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, exchange);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, exchange_progress);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, exchange);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    CURLcode result = curl_easy_perform(curl);
    curl_slist_free_all(headers);
    return result;
}

/* libcurl parses the system's whole bundle of authorities for each connection, which takes tens of
 * milliseconds. Its folder of authorities is read only as needed, so that is tried alone first. */
static CURLcode exchange_send(struct exchange *exchange, const struct post *post,
                              const struct buf *lines)
{
    exchange_open(exchange, post);
    if (post->authorities != NULL)
        return exchange_post(exchange, post, lines);
    curl_easy_setopt(exchange->curl, CURLOPT_CAINFO, NULL);
    CURLcode result = exchange_post(exchange, post, lines);
    if (result != CURLE_PEER_FAILED_VERIFICATION && result != CURLE_SSL_CACERT_BADFILE)
        return result;
    curl_easy_cleanup(exchange->curl);
    exchange_open(exchange, post);
    return exchange_post(exchange, post, lines);
}

static void exchange_judge_answer(const struct exchange *exchange)
{
    struct job *job = exchange->job;
    long status = 0;
    const char *location = NULL;
    curl_easy_getinfo(exchange->curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(exchange->curl, CURLINFO_REDIRECT_URL, &location);
    if (status / 100 == 2) {
        job->outcome = JOB_COMPLETED;
        return;
    }
    job->delay_s = status == 429 || status == 503 ? exchange_delay_s(exchange) : 0;
    job->throttled = status == 429 && job->delay_s > 0;
    enum job_outcome outcome = job->delay_s > 0                 ? JOB_POSTPONED
                               : status >= 502 && status <= 504 ? JOB_UNAVAILABLE
                                                                : JOB_FAILED;
    if (location != NULL)
        job_end(job, outcome, "HTTP %ld, a redirect to %s that is not followed", status, location);
    else
        job_end(job, outcome, "HTTP %ld", status);
    job_quote_output(job, buf_slice(&exchange->body));
}

static void exchange_judge_failure(const struct exchange *exchange, const struct post *post,
                                   CURLcode result)
{
    struct job *job = exchange->job;
    long request_bytes = 0;
    curl_easy_getinfo(exchange->curl, CURLINFO_REQUEST_SIZE, &request_bytes);
    if (result == CURLE_ABORTED_BY_CALLBACK)
        job_end(job, JOB_STOPPED, "the request was abandoned");
    else if (request_bytes == 0)
        job_end(job, JOB_UNSTARTED, "cannot reach %s: %s", post->shown_url,
                exchange_error(exchange, result));
    else if (result == CURLE_OPERATION_TIMEDOUT)
        job_end(job, JOB_FAILED, "timed out after %lld s", (long long)post->handler.timeout_s);
    else
        job_end(job, JOB_UNAVAILABLE, "no complete answer: %s", exchange_error(exchange, result));
    job_quote_output(job, buf_slice(&exchange->body));
}

static void post_run(const struct handler *handler, struct job *job)
{
    static const char *const fixed[] = {"Content-Type: application/json", "Connection: close",
                                        "Expect:"};
    const struct post *post = (const struct post *)handler;
    struct buf lines = {0};
    buf_put(&lines, fixed, sizeof fixed);
    attributes_list(job, ATTRIBUTE_HEADER, &lines);
    if (post->key != NULL && !signing_list_headers(post->key, job, &lines)) {
        job_end(job, JOB_UNSTARTED, "OpenSSL cannot sign the request");
    } else {
        struct exchange exchange = {.job = job};
        CURLcode result = exchange_send(&exchange, post, &lines);
        if (result == CURLE_OK)
            exchange_judge_answer(&exchange);
        else
            exchange_judge_failure(&exchange, post, result);
        exchange_close(&exchange);
    }
    buf_free(&lines);
}

static bool post_probe(const struct handler *handler, struct err *err)
{
    const struct post *post = (const struct post *)handler;
    struct exchange exchange = {0};
    exchange_open(&exchange, post);
    curl_easy_setopt(exchange.curl, CURLOPT_CONNECT_ONLY, 1L);
    CURLcode result = curl_easy_perform(exchange.curl);
    bool reached = result == CURLE_OK || err_set(err, "cannot reach %s: %s", post->shown_url,
                                                 exchange_error(&exchange, result));
    exchange_close(&exchange);
    return reached;
}

static bool post_check_url(struct post *post)
{
    CURLU *parts = curl_url();
    bool valid =
        (strncasecmp(post->url, "http://", 7) == 0 || strncasecmp(post->url, "https://", 8) == 0) &&
        curl_url_set(parts, CURLUPART_URL, post->url, 0) == CURLUE_OK &&
        curl_url_set(parts, CURLUPART_USER, NULL, 0) == CURLUE_OK &&
        curl_url_set(parts, CURLUPART_PASSWORD, NULL, 0) == CURLUE_OK &&
        curl_url_set(parts, CURLUPART_QUERY, NULL, 0) == CURLUE_OK &&
        curl_url_get(parts, CURLUPART_URL, &post->shown_url, 0) == CURLUE_OK;
    curl_url_cleanup(parts);
    return valid || terminal_error("--post must be a URL that starts with http:// or https://");
}

bool post_open(struct post *post, const struct options *options)
{
    post->handler.run = post_run;
    post->handler.probe = post_probe;
    post->url = options->value[OPT_POST];
    post->authorities = client_authorities(options);
    return post_check_url(post) && signing_load(options->value[OPT_SECRET_FILE], &post->key);
}

void post_close(struct post *post)
{
    curl_free(post->shown_url);
    EVP_PKEY_free(post->key);
}
