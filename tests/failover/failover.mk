# The cluster of deploy/patroni on loopback, with two broker hosts under load. SHORT=1 runs only the switchover.
.PHONY: test-failover
test-failover:
	@deploy/install-dependencies.sh failover
	@$(MAKE) --no-print-directory all
	$(CONTAINED) node --test --test-reporter=spec tests/failover/patroni.test.mjs
