# make packages: the job libraries of app/clients, as a tarball for npm and a wheel for pip. It needs npm's registry and PyPI.
PACKAGE_VERSION := $(shell sed -n 's/.*define QUEEN_VERSION *"\(.*\)"/\1/p' $(wildcard app/base/version.h) </dev/null)
NODE_PACKAGE    := build/packages/queen-jobs-$(PACKAGE_VERSION).tgz
PYTHON_PACKAGE  := build/packages/queen_jobs-$(PACKAGE_VERSION)-py3-none-any.whl
NODE_SOURCES    := $(wildcard $(addprefix app/clients/node/,package.json *.mjs))
PYTHON_SOURCES  := $(wildcard $(addprefix app/clients/python/,README.md pyproject.toml queen_jobs/py.typed queen_jobs/*.py))

# ls fails if a package's version is not the broker's.
.PHONY: packages
packages:
	@deploy/install-dependencies.sh libraries
	@$(MAKE) -s $(NODE_PACKAGE) $(PYTHON_PACKAGE)
	@ls $(NODE_PACKAGE) $(PYTHON_PACKAGE)

# TypeScript ignores JSDoc in node_modules, so the tarball gets declarations. The folders are named because a removed file changes them.
$(NODE_PACKAGE): $(NODE_SOURCES) app/clients/node tests/node_modules/.package-lock.json
	rm -rf $@.stage && install -D -m 644 -t $@.stage $(NODE_SOURCES)
	tests/node_modules/.bin/tsc -p app/clients/node --noCheck --declaration --emitDeclarationOnly --outDir $@.stage
	cd $@.stage && npm pack --loglevel=error --pack-destination .. >/dev/null
	rm -r $@.stage

$(PYTHON_PACKAGE): $(PYTHON_SOURCES) app/clients/python/queen_jobs
	python3 -m pip wheel --quiet --disable-pip-version-check --no-deps --wheel-dir $(@D) app/clients/python
