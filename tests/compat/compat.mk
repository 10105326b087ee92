# FILES='pop clients/go' runs only these files, and RELEASES=14fe627 or RELEASES=latest only that release.
# ALL=1 adds the files that are the same today. SHORT=1 leaves out those that selection.mjs names.
.PHONY: test-compat
test-compat: deps
	@$(MAKE) --no-print-directory $(JOBS) all test-tools
	$(CONTAINED) QUEEN_TEST_RELEASES='$(RELEASES)' QUEEN_TEST_ALL=$(ALL) node tests/compat/run.mjs $(FILES)
