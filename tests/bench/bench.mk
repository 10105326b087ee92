# The table of usage patterns alone; tests/bench/patterns.mjs lists its settings.
.PHONY: bench-patterns
bench-patterns: all $(BUILD)/bin/loadgen
	$(CONTAINED) QUEEN_BENCH_ONLY=patterns node tests/bench/bench.mjs

bench bench-patterns: test-tools

$(BUILD)/bin/peer-loadgen: $(BUILD)/tests/bench/pace.o
