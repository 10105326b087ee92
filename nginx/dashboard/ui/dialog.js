// Dialogs that ask before a change, and the note that reports its result.
import { errorText, tenantName } from '../core/format.js';
import { session } from '../core/session.js';
import { byId, el, fill } from './dom.js';
import { rememberFocus } from './focus.js';
import { refresh } from './panel.js';
import { button, buttons, formValues, notice } from './parts.js';

/** @import {Content} from './dom.js' */

const TOAST_MS = 8000;

/** @param {string} text */
export function toast(text, tone = 'good') {
    const note = el('p', `notice ${tone}`, text);
    byId('toast').append(note);
    setTimeout(() => note.remove(), TOAST_MS);
}

/** A button whose work may take a request or fail. @param {string} text @param {() => unknown} work */
export function action(text, work, className = '') {
    const element = button(text, async () => {
        if (element.ariaBusy) return;
        element.ariaBusy = 'true';
        try {
            await work();
        } catch (error) {
            toast(errorText(error), 'bad');
        }
        element.ariaBusy = null;
    }, className);
    return element;
}

/** @param {string} title @param {Content[]} content */
function open(title, ...content) {
    const dialog = el('dialog', { ariaLabel: title }, el('h2', '', title), ...content);
    const restoreFocus = rememberFocus(byId('page')); // an update may replace the button behind the dialog
    dialog.onclose = () => {
        dialog.remove();
        restoreFocus?.();
    };
    document.body.append(dialog);
    dialog.showModal();
    return dialog;
}

/** @param {string} title @param {Content} content */
export function show(title, content) {
    const dialog = open(title, content, buttons(button('Close', () => dialog.close())));
}

/** Reports a result. A warning stays until the user has read it. @param {string} result @param {string | null} warning */
export function report(result, warning) {
    if (warning) show(result, notice('warn', warning));
    else toast(result);
}

/** The dialog stays open with the user's input if `run` fails. Cancel precedes the confirming button,
 * so it has the focus in a dialog without fields.
 * @param {object} options
 * @param {string} options.title
 * @param {Content} options.body
 * @param {string} options.confirm
 * @param {string} [options.dismiss]
 * @param {boolean} [options.danger]
 * @param {boolean} [options.spansTenants] any other dialog names the tenant that it changes
 * @param {(values: Record<string, string>, progress: (text: string) => boolean) => Promise<string | (() => void)>} options.run
 *     returns the result's text, or a next step; progress() returns false once the dialog is closed */
export function ask({ title, body, confirm, dismiss = 'Cancel', danger, spansTenants, run }) {
    const status = el('div', { ariaLive: 'polite' });
    const submit = el('button', danger ? 'primary danger' : 'primary', confirm);
    const form = el('form', 'stack', body, el('footer', 'stack', status, buttons(button(dismiss, () => dialog.close()), submit)));
    const tenant = !spansTenants && session.caller?.tenant;
    const dialog = open(title, tenant && el('p', 'tenant muted', 'Tenant: ', el('strong', '', tenantName(tenant))), form);

    /** @param {string} text */
    function progress(text) {
        fill(status, text);
        return dialog.open;
    }

    // Over a number that has the focus, the wheel would change it instead of scrolling.
    form.onwheel = ({ target }) => {
        if (target instanceof HTMLInputElement && target.type === 'number') target.blur();
    };
    form.onsubmit = async (event) => {
        event.preventDefault();
        submit.disabled = true;
        try {
            const result = await run(formValues(form), progress);
            dialog.close();
            if (typeof result === 'function') return result();
            toast(result);
            refresh();
        } catch (error) {
            if (dialog.open) fill(status, notice('bad', errorText(error)));
            else toast(errorText(error), 'bad');
            submit.disabled = false;
        }
    };
    return dialog;
}
