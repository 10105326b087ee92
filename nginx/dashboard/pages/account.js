// Signing in and out.
import { chosenTenant, token } from '../core/session.js';
import { el } from '../ui/dom.js';
import { button, facts, field, formValues, notice } from '../ui/parts.js';
import { switchTenant } from './tenant.js';

/** @import {ApiError} from '../core/api.js' */

/** @param {string} value */
function useToken(value) {
    token.set(value);
    chosenTenant.set('');
}

/** For a user without a token whose role from the web server may not read.
 * @param {ApiError} refusal */
const noAccessPage = (refusal) => el('div', 'card stack sign-in',
    el('h1', '', 'No access'),
    notice('bad', refusal.message),
    el('p', 'muted', 'Ask whoever runs this server for access.'));

/** Only loading the page again leads to the web server's sign-on. A token would replace the password of auth_basic. */
function signOnAgain() {
    useToken('');
    location.reload();
}

/** @param {ApiError} refusal of the stored token, or of a request without one @param {() => void} restart */
export function signInPage(refusal, restart) {
    // The broker's own request for a token has the same code as nginx's 401, but not its text (queen-http.conf).
    const byWebServer = refusal.answer.error === 'Unauthorized' || refusal.answer.code === 'forbidden';
    if (refusal.status === 403 && !token.get() && refusal.answer.detail) return noAccessPage(refusal);
    const form = el('form', 'card stack sign-in',
        el('h1', '', 'Sign in'),
        el('p', 'muted', 'Paste a token from your identity provider, or create one with ', el('code', '', 'queenctl token --role read-only'),
            '. It is kept until you close this tab.'),
        field('Token', 'token', { type: 'password', required: true, pattern: '[ -~]+' }),
        token.get() && notice('bad', `The token was refused: ${refusal.message}`, button('Forget it', signOnAgain)),
        !token.get() && byWebServer && notice('bad', `The web server refused the request: ${refusal.message}`, button('Sign on again', signOnAgain)),
        !token.get() && !byWebServer && refusal.answer.detail && notice('warn', refusal.message),
        el('button', 'primary', 'Sign in'));
    form.onsubmit = (event) => {
        event.preventDefault();
        useToken(formValues(form).token.trim().replace(/^Bearer +/i, ''));
        restart();
    };
    return form;
}

/** @param {Api.Caller} caller @param {() => void} restart */
export function accountControls(caller, restart) {
    return [
        facts({ User: caller.subject, Role: caller.authenticated && caller.role }, 'inline'),
        caller.mayChooseTenant && button('Switch tenant', () => switchTenant(restart)),
        token.get() && button('Sign out', () => {
            useToken('');
            restart();
        }),
    ];
}
