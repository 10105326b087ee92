# The npm tools of the tests, and the linters.
NODE_LINTERS := tests/lint/node_modules/.package-lock.json
PYTHON_LINTERS := build/python-linters/ruff

%/node_modules/.package-lock.json: %/package-lock.json
	@cd $* && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error

# Links to the programs of a cached environment.
$(PYTHON_LINTERS): tests/clients/requirements/lint.txt
	@python=$$(node -e "import('./tests/clients/venv.mjs').then((venv) => venv.pythonWith('lint')).then(console.log)") && \
		ln -sfn "$$(dirname "$$python")" $(@D) && touch $@

.PHONY: test-tools lint
test-tools: tests/node_modules/.package-lock.json
test-main-routes test-deploy test-e2e test-instances test-chaos bench-smoke: test-tools
test-deploy: $(NODE_LINTERS)

lint test-slow test-all test-extended: export QUEEN_TEST_LINT_CPPFLAGS = $(CPPFLAGS)
# FILES='a b' checks only these. SHORT=1 checks only what has changed since the latest release.
lint: test-tools $(NODE_LINTERS) $(PYTHON_LINTERS)
	@QUEEN_TEST_LINT_FILES='$(FILES)' $(POOL) lint
