# The cluster of deploy/patroni on loopback, with two broker hosts under load. Not part of `make test`.
.PHONY: test-failover
test-failover:
	@deploy/install-dependencies.sh failover
	@$(MAKE) --no-print-directory all
	node --test --test-reporter=spec tests/failover/patroni.test.mjs
