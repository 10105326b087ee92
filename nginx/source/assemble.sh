#!/bin/bash
# assemble.sh [DIRECTORY]: writes the include files from their sources, by default into nginx/.
#
# nginx cannot include a file relative to the including one. Each file must work in a checkout, under
# any PREFIX and as a copy, so the parts that they share are put in here instead.
# The line "@part NAME ARGUMENT..." stands for parts/NAME.conf, with the arguments for @1 and @2.
set -euo pipefail
target=$(realpath "${1:-$(dirname "$0")/..}")
cd "$(dirname "$0")"

# expand INDENT: copies its input, with the parts but without their comments and blank lines.
expand() {
    local line indent words
    while IFS= read -r line; do
        if [[ $line =~ ^(\ *)@part\ (.*) ]]; then
            indent=$1${BASH_REMATCH[1]}
            mapfile -t words < <(xargs printf '%s\n' <<<"${BASH_REMATCH[2]}")
            sed -E "/^ *(#|$)/d; s|@1|${words[1]:-}|g; s|@2|${words[2]:-}|g" "parts/${words[0]}.conf" | expand "$indent"
        else
            printf '%s\n' "$1$line"
        fi
    done
}

mkdir -p "$target/location"
for file in location/*.conf; do
    {
        echo "# Generated from nginx/source/$file by assemble.sh. The sources explain each directive."
        expand '' <"$file"
    } >"$target/$file"
done
