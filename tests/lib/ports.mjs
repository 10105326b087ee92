// Ports for servers that bind them seconds later, or again after a restart.
import { randomInt } from 'node:crypto';
import dgram from 'node:dgram';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';

const FIRST = 10081; // browsers and fetch() refuse some lower ports
const TRIES = 1000;

/**
 * The kernel may give an ephemeral port to any socket at any time, so those are used only if there are no others.
 * @returns {number[]}
 */
function candidates() {
    const [low, high] = fs.readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'utf8').split(/\s+/).map(Number);
    const all = Array.from({ length: 65536 - FIRST }, (_, index) => FIRST + index);
    const outside = all.filter((port) => port < low || port > high);
    return outside.length > 0 ? outside : all;
}

/**
 * This process holds the UDP port of the same number until it ends, which keeps other tests from choosing it.
 * @returns {Promise<number>}
 */
export async function freePort() {
    const ports = candidates();
    for (let tries = 1; ; tries++) {
        const port = ports[randomInt(ports.length)], twin = dgram.createSocket('udp4').unref(), probe = net.createServer();
        try {
            await once(twin.bind(port, '127.0.0.1'), 'listening');
            await once(probe.listen(port, '127.0.0.1'), 'listening');
            await once(probe.close(), 'close');
            return port;
        } catch (cause) {
            twin.close();
            if (tries === TRIES) throw new Error(`found no free port in ${TRIES} tries`, { cause });
        }
    }
}
