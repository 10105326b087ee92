# The table of usage patterns alone; tests/bench/patterns.mjs lists its settings.
.PHONY: bench-patterns
bench-patterns: all $(BUILD)/bin/loadgen
	$(CONTAINED) QUEEN_BENCH_ONLY=patterns node tests/bench/bench.mjs

# Bounds on the statements and rows of whole loads. One of the loads comes from the published Python client.
.PHONY: bench-guards
bench-guards:
	@deploy/install-dependencies.sh clients
	@$(MAKE) --no-print-directory $(JOBS) all test-tools
	@$(POOL) bench-guards

bench bench-patterns: test-tools

$(BUILD)/bin/peer-loadgen: $(BUILD)/tests/bench/pace.o

$(BUILD)/bin/slow-disk: $(BUILD)/tests/bench/disk/slow_disk.o
	@mkdir -p $(@D)
	$(call show,linking)$(CC) $(ALL_CFLAGS) $(LDFLAGS) -o $@ $^
bench bench-patterns: $(BUILD)/bin/slow-disk
