# The project on bare Debian roots, and on arm64; run.sh describes SUITES, STEPS and KEEP.
.PHONY: test-debian test-arm64
test-debian:
	@deploy/install-dependencies.sh roots
	@$(CONTAINED) SUITES='$(SUITES)' STEPS='$(STEPS)' KEEP='$(KEEP)' tests/debian/run.sh
test-arm64:
	@exec $(MAKE) --no-print-directory test-debian SUITES='$(or $(SUITES),trixie)' STEPS=arm64
