# Builds the image and runs it, as root, without a registry or an engine; see docs/containers.md.
# The base and the layers are cached outside $(BUILD), in which make looks for its *.d files.
CONTAINER_SUITE  ?= trixie
CONTAINER_CFLAGS ?= -O2
.PHONY: test-container
test-container: export CONTAINERS_STORAGE_CONF := $(CURDIR)/build-container/storage.conf
test-container:
	@[ "$$(id -u)" -eq 0 ] || { echo 'make test-container needs root, for mounts and namespaces' >&2; exit 1; }
	@deploy/install-dependencies.sh container
	@$(MAKE) --no-print-directory test-tools
	$(CONTAINED) tests/container/build.sh $(CONTAINER_SUITE) '$(CONTAINER_CFLAGS)'
	$(CONTAINED) node --test --test-reporter=spec $(sort $(wildcard tests/container/*.test.mjs))
