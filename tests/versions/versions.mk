# What differs between the major versions of PostgreSQL.
.PHONY: test-postgres-versions
test-postgres-versions: deps
	@$(MAKE) -s $(JOBS) all test-tools
	$(CONTAINED) tests/versions/run.sh
