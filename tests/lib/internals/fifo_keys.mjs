// The deduplication keys of SQS FIFO queues.
import { earlier } from './partitions.mjs';
import { literal } from './sql.mjs';

const ofMessages = (ids) => `message_id in (${ids.map(literal)})`;

export const countFifoKeys = async (instance, messageIds) => Number(await instance.psql(`select count(*) from queen.sqs_keys where ${ofMessages(messageIds)}`));

export const ageFifoKeys = (instance, messageIds, interval) => instance.psql(`update queen.sqs_keys set ${earlier(interval, 'expires_at')} where ${ofMessages(messageIds)}`);
