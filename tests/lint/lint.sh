#!/bin/bash
# lint.sh [FILE...]: runs the linters on the given files, or on every file created after the first
# release. A missing linter is a failure. `make lint` supplies CPPFLAGS.
set -euo pipefail
cd "${0%/*}/../.."
PATH=$PWD/tests/node_modules/.bin:$PATH
FIRST_RELEASE=14fe627

for tool in clang-format clang-tidy shellcheck eslint tsc; do
    command -v "$tool" >/dev/null || {
        echo "lint: $tool is not installed; make test installs it" >&2
        exit 1
    }
done

# The release had no folders below app/worker, so a file there is looked up without its folder.
new_files() {
    local released file former
    released=$'\n'$(git ls-tree -r --name-only $FIRST_RELEASE)$'\n' || return 1
    git ls-files --cached --others --exclude-standard | while read -r file; do
        former=$file
        [[ $file != app/worker/* ]] || former=app/worker/${file##*/}
        [[ ! -f $file || $released == *$'\n'"$former"$'\n'* ]] || echo "$file"
    done
}

if [ $# -gt 0 ]; then
    files=$(printf '%s\n' "$@")
elif ! files=$(new_files); then
    echo "lint: the history back to $FIRST_RELEASE is needed (git fetch --unshallow)" >&2
    exit 1
fi

sources=() headers=() scripts=() modules=() projects=()
while read -r file; do
    case $file in
    *.c) sources+=("$file") ;;
    *.h) headers+=("$file") ;;
    *.js | *.mjs) modules+=("$file") ;;
    */tsconfig.json) projects+=("$file") ;;
    *.sh | *.bash) scripts+=("$file") ;;
    *) if head -n 1 "$file" | grep -qE '^#!.*\b(ba)?sh\b'; then scripts+=("$file"); fi ;;
    esac
done <<<"$files"

status=0
# check ARRAY XARGS_ARGUMENT...: runs a linter on the array's files, if it has any.
check() {
    local -n list=$1
    shift
    [ ${#list[@]} -eq 0 ] || printf '%s\0' "${list[@]}" | xargs -0 "$@" 2>&1 | sed '/warnings\? generated/d' || status=1
}

read -ra flags <<<"${CPPFLAGS:-}"
new_headers=$(IFS='|' && echo "${headers[*]:-^}")
check sources clang-format --dry-run -Werror
check headers clang-format --dry-run -Werror
check sources -P "$(nproc)" -I{} clang-tidy --quiet --header-filter="($new_headers)\$" {} -- -std=c17 "${flags[@]}"
check scripts shellcheck -x
check modules eslint --config tests/lint/eslint.config.mjs --max-warnings 0
check projects -n 1 tsc --noEmit -p
echo "lint: checked $((${#sources[@]} + ${#headers[@]})) C, ${#scripts[@]} shell and ${#modules[@]} JavaScript files"
exit $status
