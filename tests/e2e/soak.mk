# The long forms of the tests (tests/lib/soak.mjs), and then the model test at length. That starts from a new seed and prints it; QUEEN_TEST_SEED repeats a run.
.PHONY: soak
soak: all test-tools
	QUEEN_TEST_SOAK=1 $(POOL) soak
	QUEEN_TEST_SEED=$${QUEEN_TEST_SEED:-$$(date +%s)} QUEEN_TEST_WALKS=$${QUEEN_TEST_WALKS:-120} \
	    QUEEN_TEST_STEPS=$${QUEEN_TEST_STEPS:-1000} node --test --test-reporter=spec tests/e2e/system/queue_model.test.mjs
