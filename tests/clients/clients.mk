# Queen MQ's published libraries, SQS clients and schemathesis, installed under build/clients. They come from PyPI, npm and crates.io,
# so `make test` does not depend on this. FILES='tests/clients/rust.test.mjs' runs only these.
.PHONY: test-clients
test-clients:
	@deploy/install-dependencies.sh clients
	@$(MAKE) --no-print-directory $(JOBS) all test-tools
	$(CONTAINED) PATH="$$PATH:$$HOME/.cargo/bin" node --test --test-concurrency=2 --test-reporter=spec $(or $(FILES),$(sort $(wildcard tests/clients/*.test.mjs)))
