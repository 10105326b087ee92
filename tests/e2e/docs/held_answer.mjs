// Makes the relay of relay.mjs hold an answer that has jobs.
import { text } from 'node:stream/consumers';
import { routeOf } from './relay.mjs';

/* Pass `intercept` to the relay. `release` appears once the route's first answer with jobs is held. */
export function holdJobs(route) {
    const held = {
        intercept(request, response, forward) {
            if (routeOf(request) !== route || held.release) return false;
            delete request.headers['accept-encoding'];
            forward(async (reply) => {
                const body = await text(reply);
                const pass = () => response.writeHead(reply.statusCode, reply.headers).end(body);
                if (body.includes('"messages":[{')) held.release = pass;
                else pass();
            });
            return true;
        },
    };
    return held;
}
