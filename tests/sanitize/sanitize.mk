# The end-to-end tests of the data plane on the programs with AddressSanitizer and UBSan. FILES names other test files.
.PHONY: test-sanitize
test-sanitize: deps
	@$(MAKE) -s $(JOBS) all test-tools
	@$(MAKE) -s $(JOBS) SANITIZE=address,undefined all
	@$(CONTAINED) tests/sanitize/run.sh $(or $(FILES),test-data-plane)
