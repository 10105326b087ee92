// How each broker is started with durable settings, on ports and files of its own, and what it says it holds.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { checkout, run } from '../../lib/instance.mjs';

export const INSTALLED = path.resolve(checkout, process.env.QUEEN_BUILD_DIR || 'build', 'bench-peers');
const RABBITMQ = `${INSTALLED}/lib/rabbitmq/sbin`;
const VALKEY = `${INSTALLED}/bin/valkey-server`;

/* Marks a directory: what is written to files made in it is on disk when the write returns. */
function writesAreSynchronous(dir) {
    try {
        execFileSync('chattr', ['+S', dir], { stdio: 'ignore' });
        return true;
    } catch {
        return false; // not every file system knows the mark
    }
}

/* name; peer: its protocol for peer-loadgen; program: there when it is installed.
 * prepare(dir, ports): {command, env, durability}, ports[0] being the one for clients.
 * unacked(ports, env): how many messages the broker holds that the consumer group has not acked. */
export const brokers = [
    {
        name: 'Valkey streams',
        peer: 'redis',
        program: VALKEY,
        version: () => /v=([\d.]+)/.exec(execFileSync(VALKEY, ['--version'], { encoding: 'utf8' }))[1],
        prepare: (dir, [port]) => ({
            command: [VALKEY, '--port', port, '--bind', '127.0.0.1', '--dir', dir, '--save', '', '--appendonly', 'yes', '--appendfsync', 'always'],
            durability: '`appendfsync always`: messages and acks are on disk before they are answered.',
        }),
        unacked: async ([port]) => {
            const sum = `local n = 0
                for _, key in ipairs(redis.call('keys', '*')) do
                    local group = redis.call('xinfo', 'groups', key)[1]
                    for i = 1, #group, 2 do if group[i] == 'pending' or group[i] == 'lag' then n = n + group[i + 1] end end
                end
                return n`;
            return Number(await run(`${INSTALLED}/bin/valkey-cli`, ['-p', port, 'eval', sum, '0']));
        },
    },
    {
        name: 'NATS JetStream',
        peer: 'nats',
        program: '/usr/sbin/nats-server',
        version: () => /v([\d.]+)/.exec(execFileSync('/usr/sbin/nats-server', ['--version'], { encoding: 'utf8' }))[1],
        prepare: (dir, [port, monitoring]) => ({
            command: ['/usr/sbin/nats-server', '-a', '127.0.0.1', '-p', port, '-m', monitoring, '-js', '-sd', dir],
            // Debian 12 has version 2.9, which knows no sync_interval and calls fsync every two minutes.
            durability: writesAreSynchronous(dir)
                ? 'Synchronous files (`chattr +S`): messages are on disk before they are answered, acks shortly afterwards.'
                : 'Not durable: this file system does not support `chattr +S`.',
        }),
        unacked: async ([, monitoring]) => {
            const answer = await (await fetch(`http://127.0.0.1:${monitoring}/jsz?consumers=true`)).json();
            const consumers = answer.account_details.flatMap((a) => a.stream_detail).flatMap((s) => s.consumer_detail);
            return consumers.reduce((n, c) => n + c.num_pending + c.num_ack_pending, 0);
        },
    },
    {
        name: 'RabbitMQ quorum queues',
        peer: 'amqp',
        program: `${RABBITMQ}/rabbitmq-server`,
        version: () => /^rabbit-([\d.]+)/m.exec(fs.readdirSync(`${RABBITMQ}/../plugins`).join('\n'))[1],
        prepare: (dir, [port, distribution, epmd]) => ({
            // A port mapper of its own, which ends with it; else Erlang leaves one running.
            command: ['/bin/sh', '-c', 'epmd & exec "$0"', `${RABBITMQ}/rabbitmq-server`],
            env: {
                HOME: dir,
                PATH: `${INSTALLED}/bin:${process.env.PATH}`,
                ERL_EPMD_PORT: epmd,
                ERL_EPMD_ADDRESS: '127.0.0.1',
                RABBITMQ_NODENAME: 'bench@localhost',
                RABBITMQ_NODE_IP_ADDRESS: '127.0.0.1',
                RABBITMQ_NODE_PORT: port,
                RABBITMQ_DIST_PORT: distribution,
                RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '-kernel inet_dist_use_interface {127,0,0,1}',
                RABBITMQ_MNESIA_BASE: path.join(dir, 'data'),
                RABBITMQ_LOG_BASE: path.join(dir, 'log'),
                // None of these exist: the system's configuration is not for this node.
                RABBITMQ_CONF_ENV_FILE: path.join(dir, 'env'),
                RABBITMQ_CONFIG_FILE: path.join(dir, 'config'),
                RABBITMQ_ADVANCED_CONFIG_FILE: path.join(dir, 'advanced'),
                RABBITMQ_ENABLED_PLUGINS_FILE: path.join(dir, 'plugins'),
            },
            durability: 'One member per queue. Messages are on disk before they are confirmed; acks are written but not confirmed.',
        }),
        unacked: async (ports, env) =>
            Number(await run(`${RABBITMQ}/rabbitmqctl`, ['eval', 'lists:sum([element(2, rabbit_amqqueue:stat(Q)) || Q <- rabbit_amqqueue:list()]).'], { env })),
    },
];
