// The manual's examples of sign-on, in a real nginx in front of an instance.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { checkout, freePort } from '../../lib/instance.mjs';
import { blocksOf } from '../../lib/markdown.mjs';
import { startOwnNginx } from './own_nginx.mjs';
import { useIncludes } from './site.mjs';

export const PASSWORD = 'secret';
export const MARKUP_USER = '<img src=x>"é\\';

const dir = useIncludes();
const hash = createHash('sha1').update(PASSWORD).digest('base64');
fs.writeFileSync(`${dir}/queen.htpasswd`, ['alice', 'Alice', 'bob', MARKUP_USER].map((user) => `${user}:{SHA}${hash}\n`).join(''));

export const basic = (user, password = PASSWORD) => ({ Authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` });
export const include = (name) => `include ${dir}/nginx/location/${name}.conf; fastcgi_pass queen_workers;`;

/* The first nginx block of the manual that contains the text. */
export const example = (text) => blocksOf('docs/nginx.md').find((block) => block.language === 'nginx' && block.text.includes(text)).text;

/* Serves a configuration in the manual's terms. Its sign-on proxy believes the cookies "user" and "groups". */
export async function startSite(instance, configuration, httpFile = fs.readFileSync(`${checkout}/nginx/queen-http.conf`, 'utf8')) {
    const proxy = `127.0.0.1:${await freePort()}`;
    return startOwnNginx((address) => `
        ${httpFile.replace('/run/queen', instance.runDir)}
        ${configuration.replace(/listen (127\.0\.0\.1:)?8090/, `listen ${address}`).replace('127.0.0.1:4180', proxy)
            .replaceAll(/\/usr\/share\/queen|\/var\/www\/html|\/var\/log\/nginx|\/etc\/nginx/g, dir)}
        server {
            listen ${proxy};
            add_header X-Auth-Request-Email $cookie_user always;
            add_header X-Auth-Request-Groups $groups always;
            if ($http_cookie ~ "groups=([^;]*)") { set $groups $1; }
            if ($cookie_user) { return 202; }
            return 401;
        }`);
}
