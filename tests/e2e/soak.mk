# The long forms of the tests (tests/lib/soak.mjs), and then random seeds (tests/pool/soak.mjs) until MINUTES have passed.
# With the variables that repeat one walk, the long forms would skip their checks that every case was met.
# A repeat may take other steps, so a failure shows its whole history. The long form of a model may outlast the pool's usual limit.
.PHONY: soak
soak: all test-tools
	@unset QUEEN_TEST_SEED QUEEN_TEST_WALKS QUEEN_TEST_STEPS; QUEEN_TEST_JOB_SECONDS=$${QUEEN_TEST_JOB_SECONDS:-1800} \
	    QUEEN_TEST_SOAK=1 QUEEN_TEST_HISTORY=Infinity QUEEN_TEST_SOAK_MINUTES='$(MINUTES)' $(POOL) soak
