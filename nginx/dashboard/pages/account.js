// Signing in and out, and choosing a tenant.
import { chosenTenant, token } from '../core/session.js';
import { ask } from '../ui/dialog.js';
import { el } from '../ui/dom.js';
import { button, facts, field, formValues, notice } from '../ui/parts.js';

const UUID_PATTERN = '[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}';

/** @param {string} value */
function useToken(value) {
    token.set(value);
    chosenTenant.set('');
}

/** @param {string} refusal why the stored token was refused @param {() => void} restart */
export function signInPage(refusal, restart) {
    const form = el('form', 'card stack sign-in',
        el('h1', '', 'Sign in'),
        el('p', 'muted', 'Paste a token from your identity provider, or create one with ', el('code', '', 'queenctl token --role read-only'),
            '. It is kept until you close this tab.'),
        field('Token', 'token', { type: 'password', required: true, pattern: '[ -~]+' }),
        token.get() && notice('bad', `The token was refused: ${refusal}`),
        el('button', 'primary', 'Sign in'));
    form.onsubmit = (event) => {
        event.preventDefault();
        useToken(formValues(form).token.trim().replace(/^Bearer +/i, ''));
        restart();
    };
    return form;
}

/** @param {() => void} restart */
function switchTenant(restart) {
    ask({
        title: 'Switch tenant',
        body: field('Tenant (empty for the default tenant)', 'tenant', { value: chosenTenant.get(), pattern: UUID_PATTERN, title: 'A UUID' }),
        confirm: 'Switch',
        async run({ tenant }) {
            chosenTenant.set(tenant);
            return restart;
        },
    });
}

/** @param {Api.Caller} caller @param {() => void} restart */
export function accountControls(caller, restart) {
    return [
        facts({ User: caller.subject, Role: caller.authenticated && caller.role, Tenant: caller.tenant }, 'inline'),
        caller.mayChooseTenant && button('Switch tenant', () => switchTenant(restart)),
        token.get() && button('Sign out', () => {
            useToken('');
            restart();
        }),
    ];
}
