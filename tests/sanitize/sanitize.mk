# The end-to-end tests of the data plane on the programs with AddressSanitizer and UBSan.
# SHORT=1 runs only the main routes, and FILES names other test files.
.PHONY: test-sanitize
test-sanitize: deps
	@$(MAKE) -s $(JOBS) all test-tools
	@$(MAKE) -s $(JOBS) SANITIZE=address,undefined all
	@$(CONTAINED) tests/sanitize/run.sh $(or $(FILES),$(if $(SHORT),test-main-routes,test-data-plane))
