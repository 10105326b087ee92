# What tokens, tenancy and encryption cost, as ratios in one run.
.PHONY: bench-security
bench-security: all $(BUILD)/bin/loadgen test-tools
	$(CONTAINED) node tests/bench/security.mjs
