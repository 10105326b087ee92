# What differs between the major versions of PostgreSQL. SHORT=1 runs only the SQL tests of bodies, and of the main routes' plans.
.PHONY: test-postgres-versions
test-postgres-versions: deps
	@$(MAKE) -s $(JOBS) all test-tools
	$(CONTAINED) tests/versions/run.sh
