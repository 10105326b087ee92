# The ack tests with every combination of accelerators, and the model test at length. Each run starts from a new seed and prints it; QUEEN_TEST_SEED repeats a run.
.PHONY: soak
soak: all test-tools
	QUEEN_TEST_ALL_SETTINGS=1 node --test --test-reporter=spec tests/e2e/system/options.test.mjs
	QUEEN_TEST_SEED=$${QUEEN_TEST_SEED:-$$(date +%s)} QUEEN_TEST_WALKS=$${QUEEN_TEST_WALKS:-120} \
	    QUEEN_TEST_STEPS=$${QUEEN_TEST_STEPS:-1000} node --test --test-reporter=spec tests/e2e/system/queue_model.test.mjs
