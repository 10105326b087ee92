// The example of a load balancer, in front of these ports of 127.0.0.1.
import fs from 'node:fs';
import { checkout } from '../../lib/instance.mjs';
import { startOwnNginx } from './own_nginx.mjs';
import { withNames } from './site.mjs';

const shipped = (file) => fs.readFileSync(`${checkout}/nginx/${file}`, 'utf8');
export const EXAMPLE = shipped('examples/balancer.conf');

export function startBalancer(ports, names = []) {
    const hosts = ports.map((port) => `127.0.0.1:${port}`);
    return startOwnNginx((address) => shipped('queen-http.conf') + withNames(EXAMPLE, ...names)
        .replace(/(?: +server 10\S+( .*\n))+/, (_, options) => hosts.map((host) => `server ${host}${options}`).join(''))
        .replace(/"10\..*"/, `"${hosts.join(' ')}"`)
        .replace('listen 127.0.0.1:6632', `listen ${address}`)
        .replace(/include \S+;/, () => shipped('queen-balancer.conf')));
}
