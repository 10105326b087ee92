/* Turns a JSON result into the XML of the Query encoding.
 *
 * A character that XML cannot hold becomes U+FFFD. Only a native message can have one, and its
 * MD5s are then those of the changed text. */
#ifndef WORKER_SQS_XML_H
#define WORKER_SQS_XML_H

#include "base/buf.h"

#define SQS_XML_CONTENT_TYPE "text/xml; charset=utf-8"

/* Appends the whole answer to a known action. `result` is a valid JSON object, or empty for an
 * action without a result. */
void sqs_xml_write_result(struct slice action, struct slice result, struct slice request_id,
                          struct buf *out);

/* Appends the whole answer for an error. `sender`: the client is at fault. */
void sqs_xml_write_error(bool sender, const char *code, struct slice message,
                         struct slice request_id, struct buf *out);

#endif
