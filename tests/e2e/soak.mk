# The long forms of the tests (tests/lib/soak.mjs), and then the model test at length. That starts from a new seed and prints it; QUEEN_TEST_SEED repeats a run.
# A repeat may take other steps, so a failure shows its whole history.
# SHORT=1 runs three of the long forms, and three walks from a fixed seed.
SOAK_TESTS := $(if $(SHORT),tests/e2e/transaction/transaction_failures.test.mjs tests/e2e/pop/long_poll.test.mjs tests/deploy/privileges.test.mjs,soak)
.PHONY: soak
soak: all test-tools
	QUEEN_TEST_SOAK=1 $(POOL) $(SOAK_TESTS)
	$(CONTAINED) QUEEN_TEST_SEED=$${QUEEN_TEST_SEED:-$(if $(SHORT),100,$$(date +%s))} QUEEN_TEST_WALKS=$${QUEEN_TEST_WALKS:-$(if $(SHORT),3,120)} \
	    QUEEN_TEST_STEPS=$${QUEEN_TEST_STEPS:-$(if $(SHORT),200,1000)} QUEEN_TEST_HISTORY=$${QUEEN_TEST_HISTORY:-3000} \
	    node --test --test-reporter=spec tests/e2e/system/*_model.test.mjs
