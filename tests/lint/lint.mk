# The npm tools of the tests, and the linters.
NODE_LINTERS := tests/lint/node_modules/.package-lock.json

%/node_modules/.package-lock.json: %/package-lock.json
	@cd $* && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error

.PHONY: test-tools lint
test-tools: tests/node_modules/.package-lock.json
test-main-routes test-deploy test-e2e test-instances test-chaos bench-smoke: test-tools

lint test-slow test-all test-extended: export QUEEN_TEST_LINT_CPPFLAGS = $(CPPFLAGS)
# FILES='a b' checks only these. SHORT=1 spares unchanged C files the static analyzer.
lint: test-tools $(NODE_LINTERS)
	@QUEEN_TEST_LINT_FILES='$(FILES)' $(POOL) lint
