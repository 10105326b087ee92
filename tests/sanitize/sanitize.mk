# The end-to-end tests of the data plane on the programs with AddressSanitizer and UBSan.
# SHORT=1 runs only the main routes and some refusals, and FILES names other test files.
.PHONY: test-sanitize
# A refusal frees its request, and only a sanitizer notices a later use.
SANITIZED_REFUSALS := tests/e2e/ack/ack_next.test.mjs tests/e2e/jobs/cancelled_timers.test.mjs tests/e2e/push/binary_turns.test.mjs
test-sanitize: deps
	@$(MAKE) -s $(JOBS) all test-tools
	@$(MAKE) -s $(JOBS) SANITIZE=address,undefined all
	@$(CONTAINED) tests/sanitize/run.sh $(or $(FILES),$(if $(SHORT),test-main-routes $(SANITIZED_REFUSALS),test-data-plane))
