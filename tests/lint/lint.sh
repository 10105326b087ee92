#!/bin/bash
# lint.sh [FILE...]: runs the linters on the given files, or on every file that is not in
# exempt.txt. A missing linter is a failure, except phpcs on Debian 13, which has no package of it.
# `make lint` supplies CPPFLAGS.
set -euo pipefail
cd "${0%/*}/../.."
PATH=$PWD/tests/node_modules/.bin:$PATH
EXEMPT=tests/lint/exempt.txt

for tool in clang-format clang-tidy shellcheck eslint tsc flake8 php; do
    command -v "$tool" >/dev/null || {
        echo "lint: $tool is not installed; make test installs it" >&2
        exit 1
    }
done

all_files() {
    find .ci app deploy docs nginx sql tests \( -name node_modules -o -name __pycache__ \) -prune -o -type f -print
}

if [ $# -gt 0 ]; then
    files=$(printf '%s\n' "$@")
elif gone=$(grep -v '^#' $EXEMPT | grep -vxFf <(all_files)); then
    printf 'lint: %s lists files that do not exist:\n%s\n' $EXEMPT "$gone" >&2
    exit 1
else
    files=$(all_files | grep -vxFf $EXEMPT)
fi

sources=() headers=() scripts=() modules=() projects=() python=() php=()
while read -r file; do
    case $file in
    *.c) sources+=("$file") ;;
    *.h) headers+=("$file") ;;
    *.js | *.mjs) modules+=("$file") ;;
    */tsconfig.json) projects+=("$file") ;;
    *.py) python+=("$file") ;;
    *.php) php+=("$file") ;;
    *.sh | *.bash) scripts+=("$file") ;;
    *) if head -n 1 "$file" | grep -qE '^#!.*\b(ba)?sh\b'; then scripts+=("$file"); fi ;;
    esac
done <<<"$files"

status=0
# check ARRAY XARGS_ARGUMENT...: runs a linter on the array's files, if it has any.
check() {
    local -n list=$1
    shift
    [ ${#list[@]} -eq 0 ] || printf '%s\0' "${list[@]}" | xargs -0 "$@" 2>&1 | sed '/warnings\? generated/d; /^No syntax errors/d' || status=1
}

read -ra flags <<<"${CPPFLAGS:-}"
new_headers=$(IFS='|' && echo "${headers[*]:-^}")
check sources clang-format --dry-run -Werror
check headers clang-format --dry-run -Werror
check sources -P "$(nproc)" -I{} clang-tidy --quiet --header-filter="($new_headers)\$" {} -- -std=c17 "${flags[@]}"
check scripts shellcheck -x
check modules eslint --config tests/lint/eslint.config.mjs --max-warnings 0
check projects -n 1 tsc --noEmit -p
check python flake8 --isolated --max-line-length 140
check php -n 1 php -n -l
if command -v phpcs >/dev/null || ! grep -qs '^13\b' /etc/debian_version; then
    check php phpcs -q -s --report=emacs --standard=tests/lint/phpcs.xml
elif [ ${#php[@]} -gt 0 ]; then
    echo 'skipped: the style check of the PHP files needs phpcs, which Debian 13 lacks' | tee -a "${QUEEN_TEST_SKIPPED:-/dev/null}"
fi
echo "lint: checked $((${#sources[@]} + ${#headers[@]})) C, ${#scripts[@]} shell, ${#modules[@]} JavaScript," \
    "${#python[@]} Python and ${#php[@]} PHP files"
exit $status
