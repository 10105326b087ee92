/* Each action with its role and its kind of work. */
#include "worker/sqs/actions.h"

#include "worker/sqs/queue_actions.h"
#include "worker/sqs/receive.h"
#include "worker/sqs/send.h"

/* Versions of clang-format disagree about braces in a macro. */
/* clang-format off */
#define ACTION(name, access, work, run, flags) {#name, "sqs/" #name, access, work, run, flags}
#define UNSUPPORTED(name) ACTION(name, ACCESS_ANY_ROLE, WORK_WATCH, NULL, 0)
/* clang-format on */

static const struct sqs_action actions[] = {
    /* Sending. */
    ACTION(SendMessage, ACCESS_WRITE, WORK_PUSH, sqs_send_message, SQS_ON_QUEUE),
    ACTION(SendMessageBatch, ACCESS_WRITE, WORK_PUSH, sqs_send_message, SQS_ON_QUEUE | SQS_BATCH),

    /* Receiving, deleting and visibility. */
    ACTION(ReceiveMessage, ACCESS_READ_WRITE, WORK_POP, sqs_receive_message,
           SQS_ON_QUEUE | SQS_OLD_QUEUE),
    ACTION(DeleteMessage, ACCESS_READ_WRITE, WORK_ACK, sqs_delete_message, SQS_ON_QUEUE),
    ACTION(DeleteMessageBatch, ACCESS_READ_WRITE, WORK_ACK, sqs_delete_message,
           SQS_ON_QUEUE | SQS_BATCH),
    ACTION(ChangeMessageVisibility, ACCESS_READ_WRITE, WORK_RENEWAL, sqs_change_message_visibility,
           SQS_ON_QUEUE),
    ACTION(ChangeMessageVisibilityBatch, ACCESS_READ_WRITE, WORK_RENEWAL,
           sqs_change_message_visibility, SQS_ON_QUEUE | SQS_BATCH),

    /* Queues. Producers begin by looking up their queue, so those actions have ACCESS_ANY_ROLE. */
    ACTION(GetQueueUrl, ACCESS_ANY_ROLE, WORK_CONTROL, sqs_get_queue_url, 0),
    ACTION(GetQueueAttributes, ACCESS_ANY_ROLE, WORK_GLANCE, sqs_get_queue_attributes,
           SQS_ON_QUEUE),
    ACTION(ListQueues, ACCESS_ANY_ROLE, WORK_GLANCE, sqs_list_queues, 0),
    ACTION(ListDeadLetterSourceQueues, ACCESS_READ, WORK_REPORT, sqs_list_queues, SQS_ON_QUEUE),
    ACTION(ListQueueTags, ACCESS_READ, WORK_GLANCE, sqs_list_queue_tags, SQS_ON_QUEUE),
    ACTION(CreateQueue, ACCESS_READ_WRITE, WORK_CONTROL, sqs_create_queue, 0),
    ACTION(SetQueueAttributes, ACCESS_READ_WRITE, WORK_CONTROL, sqs_set_queue_attributes,
           SQS_ON_QUEUE),
    ACTION(TagQueue, ACCESS_READ_WRITE, WORK_CONTROL, sqs_tag_queue, SQS_ON_QUEUE),
    ACTION(UntagQueue, ACCESS_READ_WRITE, WORK_CONTROL, sqs_untag_queue, SQS_ON_QUEUE),
    ACTION(PurgeQueue, ACCESS_ADMIN, WORK_BULK, sqs_purge_queue, SQS_ON_QUEUE),
    ACTION(DeleteQueue, ACCESS_ADMIN, WORK_BULK, sqs_delete_queue, 0),

    /* Permissions and move tasks. */
    UNSUPPORTED(AddPermission),
    UNSUPPORTED(RemovePermission),
    UNSUPPORTED(StartMessageMoveTask),
    UNSUPPORTED(CancelMessageMoveTask),
    UNSUPPORTED(ListMessageMoveTasks),
};

const struct sqs_action *sqs_action_find(struct slice name)
{
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++)
        if (slice_is(name, actions[i].name))
            return &actions[i];
    return NULL;
}
