# FILES='pop clients/go' runs only these files, and RELEASES=14fe627 or RELEASES=latest only that release.
.PHONY: test-compat
test-compat: deps
	@$(MAKE) --no-print-directory $(JOBS) all test-tools
	$(CONTAINED) QUEEN_TEST_RELEASES='$(RELEASES)' node tests/compat/run.mjs $(FILES)
