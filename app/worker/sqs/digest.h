/* The digests of SQS, as lower-case hexadecimal text. Only the worker's main thread may call. */
#ifndef WORKER_SQS_DIGEST_H
#define WORKER_SQS_DIGEST_H

#include "base/buf.h"

enum sqs_digest { SQS_MD5, SQS_SHA256, SQS_DIGESTS };

/* Begins a digest, and abandons an unfinished one of that kind. */
void sqs_digest_begin(enum sqs_digest kind);
void sqs_digest_add(enum sqs_digest kind, struct slice bytes);
/* Appends the text. */
void sqs_digest_end(enum sqs_digest kind, struct buf *out);

/* All three steps. */
void sqs_digest_write(enum sqs_digest kind, struct slice bytes, struct buf *out);

#endif
