// The latest release's test files that run the commands and programs of its manual.

/**
 * `only` and `except` match the names of tests. They leave out those that check something else, such as the wording of a page.
 * @type {Record<string, {only?: RegExp, except?: RegExp}>}
 */
export const MANUAL_TESTS = {
    // README.md, the recipes, and the pages on events, queues and the runner
    'tests/e2e/docs/commands.test.mjs': {},
    'tests/e2e/docs/statements.test.mjs': {},
    'tests/e2e/docs/migration.test.mjs': {},
    'tests/e2e/docs/projection.test.mjs': {},
    'tests/clients/migration.test.mjs': {},
    'tests/e2e/clients/clients_page.test.mjs': {},
    'tests/e2e/ctl/work.test.mjs': { only: /PHP/ },

    // docs/examples
    'tests/e2e/docs/account.test.mjs': {},
    'tests/e2e/docs/examples.test.mjs': { except: /^the manual$/ },
    'tests/clients/applications.test.mjs': {},
    'tests/clients/examples.test.mjs': {},

    // The guides to the packages, to Django and to SQS clients
    'tests/clients/guide.test.mjs': {},
    'tests/clients/packages.test.mjs': { except: /^names the files/ }, // their names have the version
    'tests/clients/library_django.test.mjs': {},
    'tests/clients/sqs_frameworks.test.mjs': {},

    // The pages for operators
    'tests/deploy/nginx_page.test.mjs': {},
    'tests/deploy/nginx_locations.test.mjs': { only: /the manual's/ },
    'tests/deploy/sign_on.test.mjs': { only: /the manual's/ },
    'tests/deploy/point_in_time.test.mjs': {},
    'tests/e2e/core/identity.test.mjs': {},
};
