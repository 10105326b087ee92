// Asks before a change of options deletes messages.
import { postWithWarning } from '../core/api.js';
import { count, number } from '../core/format.js';
import { ask } from '../ui/dialog.js';
import { el } from '../ui/dom.js';

/** @typedef {{queue: string, messages: number, unread: number, exact: boolean}} Deletion */

/** @param {Deletion} deletion */
function deletionText({ queue, messages, unread, exact }) {
    const counted = `${count(messages, 'message')} from ${queue}, including ${number(unread)} unread`;
    return exact ? `These options delete ${counted}.` : `These options may delete ${counted}. The queue is too large to count, so these numbers may be far off.`;
}

/** @param {Deletion[]} deletions @returns {Promise<boolean>} */
const askForConsent = (deletions) => new Promise((resolve) => {
    const dialog = ask({
        title: 'Delete messages?',
        body: [deletions.map((deletion) => el('p', '', deletionText(deletion))), el('p', '', 'It cannot be undone.')],
        confirm: 'Delete and save',
        danger: true,
        run: async () => () => resolve(true),
    });
    dialog.addEventListener('close', () => resolve(false));
});

/** Configures a queue after a dry run, and throws if the user wants to keep the messages that would go.
 * @param {object} request */
export async function configureWithConsent(request) {
    const { answer: { deletes } } = await postWithWarning('configure?dryRun=true', request);
    if (deletes && !await askForConsent(deletes)) throw new Error('Nothing was saved.');
    return postWithWarning('configure', request);
}
