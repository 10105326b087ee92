# awk -f budgets.awk budgets.txt USE: prints the CPU seconds of each part of CI beside its budget. Going over one fails nothing.
# USE has a line "step TARGET USER SYSTEM" for each step, and after it the lines "passed by suite" of the step's pools.

function report(name, used, budget) {
    printf "  %-28s %5d of %5d%s\n", name, used, budget, (used > budget ? "  over its budget" : "")
}

FILENAME == ARGV[1] {
    if ($1 ~ /^[0-9]+$/) {
        parts[++count] = $2
        budgets[$2] = $1
    }
    next
}

$1 == "step" {
    step = $2
    use[step] += $3 + $4
}

# Each suite has three words, as in "lint 7/7 (12),".
sub(/^passed by suite \(CPU seconds\): /, "") {
    gsub(/[(),]/, "")
    for (i = 1; i < NF; i += 3) use[step "/" $i] += $(i + 2)
}

END {
    print "CPU seconds of each part, and its budget:"
    for (i = 1; i <= count; i++) {
        part = name = parts[i]
        if (!sub(/^.*\//, "  ", name)) {
            allUsed += use[part]
            allBudgets += budgets[part]
        }
        report(name, use[part], budgets[part])
    }
    report("all", allUsed, allBudgets)
}
