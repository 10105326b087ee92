// Both examples that use queen-balancer.conf, with an operator's own directives, and hosts for them.
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import { checkout } from '../../lib/instance.mjs';
import { startOwnNginx } from './own_nginx.mjs';
import { withNames } from './site.mjs';

export const EXAMPLES = ['balancer', 'tenant-router'];
/* The router needs it, and startExample() lets the balancer admit it. */
export const TENANT_HOST = { Host: 'alpha.queen.example.com' };

/* Starts an example in front of two or more ports of 127.0.0.1. `outer` goes into the http block, and `before` and `after` around
 * the include. `from` names the checkout that a file comes from, if it is not this one. Resolves to {url, stop()}. */
export function startExample(name, ports, { outer = '', before = '', after = '', from = {} } = {}) {
    const shipped = (file) => fs.readFileSync(`${from[file] ?? checkout}/nginx/${file}`, 'utf8');
    const hosts = ports.map((port) => `127.0.0.1:${port}`);
    return startOwnNginx((address) => outer + shipped('queen-http.conf') + withNames(shipped(`examples/${name}.conf`), TENANT_HOST.Host)
        .replace(/(?: +server 10\S+( .*\n))+/g, (_, options) => hosts.map((host) => `server ${host}${options}`).join(''))
        .replace(/"10\..*"/g, `"${hosts.join(' ')}"`)
        .replace(/listen (127\.0\.0\.1:)?6632/, `listen ${address}`)
        .replace(/include \S+;/, () => `${before}\n${shipped('queen-balancer.conf')}\n${after}`));
}

/* A host that gives its API requests to handle(request, response). Resolves to its port. */
export async function startMockHost(t, handle) {
    const server = http.createServer((request, response) => (request.url === '/' ? response.end() : handle(request, response)));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close().closeAllConnections());
    return server.address().port;
}
