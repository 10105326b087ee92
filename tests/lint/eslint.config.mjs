import js from '@eslint/js';
import globals from 'globals';

export default [
    js.configs.recommended,
    { rules: { eqeqeq: ['error', 'smart'], 'no-var': 'error', 'prefer-const': 'error', 'no-unused-vars': ['error', { ignoreRestSiblings: true }] } },
    { files: ['**/*.mjs'], languageOptions: { globals: globals.node } },
    { files: ['nginx/**/*.js', 'tests/dashboard/**/*.mjs'], languageOptions: { globals: globals.browser } },
    {
        files: ['**/*.test.mjs'],
        rules: {
            'no-restricted-syntax': ['error', {
                selector: "CallExpression[callee.object.name='assert'] BinaryExpression[operator='>='][right.value=0]",
                message: 'null >= 0 is true: use isAmount() from tests/lib/amount.mjs.',
            }],
        },
    },
];
