// ElasticMQ, an SQS server that keeps its messages in memory, in the form of brokers.mjs.
import fs from 'node:fs';
import { INSTALLED } from './brokers.mjs';

const JARS = `${INSTALLED}-java`;

/** @returns {string | undefined} nothing if it is not installed */
export const elasticmqVersion = () => (fs.existsSync(JARS) ? /^elasticmq-server_.*-([\d.]+)\.jar$/m.exec(fs.readdirSync(JARS).join('\n'))?.[1] : undefined);

export const elasticmq = {
  /** @param {string} dir @param {number[]} ports */
  prepare: (dir, [port]) => ({
    command: ['java', '-cp', `${JARS}/*`, '-Drest-sqs.bind-hostname=127.0.0.1', `-Drest-sqs.bind-port=${port}`, '-Drest-stats.enabled=false',
      '-Dnode-address.host=127.0.0.1', `-Dnode-address.port=${port}`, '-Dpekko.loglevel=INFO', `-Djava.io.tmpdir=${dir}`, 'org.elasticmq.server.Main'],
  }),
};
