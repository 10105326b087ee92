# make packages: the job libraries of app/clients, as a tarball for npm and a wheel for pip. It needs npm's registry and PyPI.
PACKAGE_VERSION := $(shell sed -n 's/.*define QUEEN_VERSION *"\(.*\)"/\1/p' $(wildcard app/base/version.h) </dev/null)
NODE_PACKAGE    := build/packages/queen-jobs-$(PACKAGE_VERSION).tgz
PYTHON_PACKAGE  := build/packages/queen_jobs-$(PACKAGE_VERSION)-py3-none-any.whl
NODE_SOURCES    := $(wildcard $(addprefix app/clients/node/,package.json README.md *.mjs */*.mjs))
PYTHON_SOURCES  := $(wildcard $(addprefix app/clients/python/,README.md pyproject.toml queen_jobs/py.typed queen_jobs/*.py queen_jobs/*/*.py queen_jobs/django/*/*/*.py))

# ls fails if a package's version is not the broker's.
.PHONY: packages
packages:
	@{ command -v npm && python3 -c 'import pip'; } >/dev/null 2>&1 || deploy/install-dependencies.sh libraries
	@$(MAKE) -s $(NODE_PACKAGE) $(PYTHON_PACKAGE)
	@ls $(NODE_PACKAGE) $(PYTHON_PACKAGE)

# The folders are named because a removed file changes them. npm pack alone would ignore a failed build.
$(NODE_PACKAGE): $(NODE_SOURCES) $(sort $(dir $(NODE_SOURCES)))
	mkdir -p $(@D)
	cd app/clients/node && npm run --silent build && npm pack --loglevel=error --pack-destination ../../../$(@D) >/dev/null

$(PYTHON_PACKAGE): $(PYTHON_SOURCES) $(sort $(dir $(PYTHON_SOURCES)))
	python3 -m pip wheel --quiet --disable-pip-version-check --no-deps --wheel-dir $(@D) app/clients/python
