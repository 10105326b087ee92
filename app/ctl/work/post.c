/* One POST for each job, and the outcome that its answer means. */
#include "ctl/work/post.h"

#include "ctl/remote/answer.h"
#include "ctl/remote/client.h"
#include "ctl/remote/terminal.h"
#include "ctl/work/attributes.h"
#include "ctl/work/connection.h"
#include "ctl/work/excerpt.h"

#include <stdlib.h>
#include <time.h>

static constexpr int DELAY_MAX_S = 365 * 86400;

struct exchange {
    struct job *job;
    struct connection *connection;
    bool keeps_result;
    struct excerpt body;    /* of the answer */
    struct buf retry_after; /* a C string, or empty without such a header */
};

static size_t exchange_receive(const char *bytes, size_t size, size_t count, void *context)
{
    struct exchange *exchange = context;
    excerpt_add(&exchange->body, (struct slice){bytes, size * count});
    if (exchange->keeps_result)
        result_add(&exchange->job->result, (struct slice){bytes, size * count});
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

static int exchange_progress(void *context, curl_off_t, curl_off_t, curl_off_t, curl_off_t)
{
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

static CURLcode exchange_post(struct exchange *exchange, const struct post *post,
                              const struct buf *lines)
{
    CURL *curl = exchange->connection->channel.curl;
    struct curl_slist *headers = NULL;
    for (size_t at = 0; at < lines->n; at += sizeof(char *))
        if ((headers = curl_slist_append(headers, *(char **)(void *)(lines->p + at))) == NULL)
            die("out of memory");
    struct slice payload = job_payload(exchange->job);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)payload.n);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, payload.p);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, (long)post->handler.timeout_s);
    curl_easy_setopt(curl, CURLOPT_FORBID_REUSE,
                     (long)headers_have(&post->headers, "Connection: close"));
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, exchange_receive);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, exchange);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, exchange_receive_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, exchange);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, exchange_progress);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, exchange);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    CURLcode result = connection_perform(exchange->connection);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 1L); /* the handle outlives the exchange */
    curl_slist_free_all(headers);
    return result;
}

/* libcurl parses the system's whole bundle of authorities for each connection, which takes tens of
 * milliseconds. Its folder of authorities is read only as needed, so that is tried alone first. */
static CURLcode exchange_post_anew(struct exchange *exchange, const struct post *post,
                                   const struct buf *lines)
{
    exchange->connection = connection_open(post->url, post->authorities);
    if (post->authorities != NULL)
        return exchange_post(exchange, post, lines);
    curl_easy_setopt(exchange->connection->channel.curl, CURLOPT_CAINFO, NULL);
    CURLcode result = exchange_post(exchange, post, lines);
    if (result != CURLE_PEER_FAILED_VERIFICATION && result != CURLE_SSL_CACERT_BADFILE)
        return result;
    connection_close(exchange->connection);
    exchange->connection = connection_open(post->url, NULL);
    return exchange_post(exchange, post, lines);
}

/* A crash can look like a stale connection, which costs no retry. Only a first attempt gets a kept
 * connection, so that such a job cannot return for ever. */
static CURLcode exchange_send(struct exchange *exchange, const struct post *post,
                              const struct buf *lines)
{
    exchange->connection = connection_take();
    if (exchange->connection != NULL && answer_int(exchange->job->message, "deliveryAttempt") == 1)
        return exchange_post(exchange, post, lines);
    connection_close(exchange->connection); /* there are never more of them than slots */
    return exchange_post_anew(exchange, post, lines);
}

/* libcurl completes a relative redirect with the request's password and query. */
static void exchange_quote_redirect(const struct exchange *exchange, const struct post *post)
{
    const char *location = NULL;
    curl_easy_getinfo(exchange->connection->channel.curl, CURLINFO_REDIRECT_URL, &location);
    if (location == NULL)
        return;
    char *stripped = secrets_strip_url(location);
    struct buf shown = {0};
    buf_put_slice(&shown, slice_of(stripped != NULL ? stripped : "an invalid URL"));
    secrets_hide(&post->secrets, &shown);
    buf_printf(&exchange->job->error, ", a redirect to %.*s that is not followed",
               SLICE_ARGS(buf_slice(&shown)));
    buf_free(&shown);
    curl_free(stripped);
}

static void exchange_judge_answer(const struct exchange *exchange, const struct post *post)
{
    struct job *job = exchange->job;
    long status = 0;
    curl_easy_getinfo(exchange->connection->channel.curl, CURLINFO_RESPONSE_CODE, &status);
    if (status / 100 == 2) {
        job->outcome = JOB_COMPLETED;
        return;
    }
    job_end(job, status >= 502 && status <= 504 ? JOB_UNAVAILABLE : JOB_FAILED, "HTTP %ld", status);
    job->fault = status == 504 ? FAULT_TIMEOUT : status == 503 ? FAULT_REFUSAL : FAULT_CRASH;
    exchange_quote_redirect(exchange, post);
    job->delay_s = exchange_delay_s(exchange);
    if (job->delay_s > 0 && (status == 429 || status == 503))
        job->outcome = JOB_POSTPONED;
    codes_apply(&post->codes, status, job);
    if (job->outcome == JOB_POSTPONED)
        job->throttle_s = status == 429 ? job->delay_s : status == 503;
    else
        job->delay_s = 0;
}

static void exchange_judge_failure(const struct exchange *exchange, const struct post *post,
                                   CURLcode result)
{
    const struct connection *connection = exchange->connection;
    struct job *job = exchange->job;
    long answer_bytes = 0;
    curl_easy_getinfo(connection->channel.curl, CURLINFO_HEADER_SIZE, &answer_bytes);
    job->was_sent = channel_has_sent(&connection->channel);
    if (result == CURLE_ABORTED_BY_CALLBACK)
        job_end(job, JOB_STOPPED, "the request was abandoned");
    else if (!job->was_sent)
        job_end(job, JOB_UNSTARTED, "cannot reach %s: %s", post->shown_url, connection->error);
    else if (result == CURLE_OPERATION_TIMEDOUT)
        job_end(job, JOB_FAILED, "timed out after %lld s", (long long)post->handler.timeout_s);
    else if (!connection->channel.opened && connection->unread && answer_bytes == 0)
        job_end(job, JOB_UNSTARTED, "%s closed a kept connection as a request arrived",
                post->shown_url);
    else
        job_end(job, JOB_UNAVAILABLE, "no complete answer: %s", connection->error);
}

static void exchange_run(struct job *job, const struct post *post, const struct buf *lines)
{
    struct exchange exchange = {.job = job, .keeps_result = post->handler.keeps_result};
    CURLcode result = exchange_send(&exchange, post, lines);
    if (result == CURLE_OK) {
        exchange_judge_answer(&exchange, post);
        connection_keep(exchange.connection);
    } else {
        exchange_judge_failure(&exchange, post, result);
        connection_close(exchange.connection);
    }
    if (job->outcome != JOB_COMPLETED) {
        excerpt_hide(&exchange.body, &post->secrets);
        excerpt_decode(&exchange.body, &post->secrets);
        excerpt_quote(job, &exchange.body, NULL);
    }
    excerpt_free(&exchange.body);
    buf_free(&exchange.retry_after);
}

static void post_run(const struct handler *handler, struct job *job)
{
    const struct post *post = (const struct post *)handler;
    struct buf lines = {0};
    buf_put_slice(&lines, buf_slice(&post->headers.lines));
    attributes_list(job, ATTRIBUTE_HEADER, &lines);
    if (post->signing.count > 0 && !signing_list_headers(&post->signing, job, &lines))
        job_end(job, JOB_UNSTARTED, "OpenSSL cannot sign the request");
    else
        exchange_run(job, post, &lines);
    buf_free(&lines);
}

static bool post_probe(const struct handler *handler, struct err *err)
{
    const struct post *post = (const struct post *)handler;
    struct connection *connection = connection_open(post->url, post->authorities);
    curl_easy_setopt(connection->channel.curl, CURLOPT_CONNECT_ONLY, 1L);
    bool reached = connection_perform(connection) == CURLE_OK ||
                   err_set(err, "cannot reach %s: %s", post->shown_url, connection->error);
    connection_close(connection);
    return reached;
}

bool post_open(struct post *post, const struct options *options)
{
    post->handler.run = post_run;
    post->handler.probe = post_probe;
    post->url = options->value[OPT_POST];
    post->authorities = client_authorities(options);
    if (strncasecmp(post->url, "http://", 7) == 0 || strncasecmp(post->url, "https://", 8) == 0)
        post->shown_url = secrets_strip_url(post->url);
    if (post->shown_url == NULL)
        return terminal_error("--post must be a URL that starts with http:// or https://");
    bool has_user = secrets_add_url(&post->secrets, post->url);
    if (!headers_read(&post->headers, options, &post->secrets))
        return false;
    if (has_user && headers_have(&post->headers, "Authorization:"))
        return terminal_error("give either --header Authorization or a user in the URL of --post");
    return codes_read(&post->codes, CODES_STATUS, options) &&
           signing_load(&post->signing, options, &post->secrets);
}

void post_close(struct post *post)
{
    connection_close_kept();
    curl_free(post->shown_url);
    headers_free(&post->headers);
    signing_free(&post->signing);
    secrets_free(&post->secrets);
}
