# make install, make deb and the tests of the package.
PREFIX ?= /usr/local
# Settings, data and the socket are in /etc, /var and /run for the system's prefixes, else in PREFIX.
STATE_ROOT    := $(filter-out /usr /usr/local,$(PREFIX))
SYSCONFDIR    ?= $(STATE_ROOT)/etc
LOCALSTATEDIR ?= $(STATE_ROOT)/var
RUNSTATEDIR   ?= $(STATE_ROOT)/run
UNITDIR       ?= $(PREFIX)/lib/systemd/system

TO_LIB      = $(DESTDIR)$(PREFIX)/lib/queen
TO_SHARE    = $(DESTDIR)$(PREFIX)/share/queen
TO_DOC      = $(DESTDIR)$(PREFIX)/share/doc/queen
TO_SYSUSERS = $(DESTDIR)$(PREFIX)/lib/sysusers.d/queen.conf
TO_SETTINGS = $(DESTDIR)$(SYSCONFDIR)/queen/queen.env

# $(call install_text,SOURCES,TARGET,MODE). The sources name the package's paths; these are replaced.
install_text = sed -e 's|/usr/\([a-z]*\)/queen|$(PREFIX)/\1/queen|g; s|/etc/queen|$(SYSCONFDIR)/queen|g' \
    -e 's|/var/lib/queen|$(LOCALSTATEDIR)/lib/queen|g; s|/run/queen|$(RUNSTATEDIR)/queen|g' $1 | \
    install -D -m $(or $3,644) /dev/stdin "$2"

# Further files get a target of their own and are added here.
INSTALL_PARTS := install-programs install-nginx install-systemd install-settings install-docs install-help install-monitoring
.PHONY: install $(INSTALL_PARTS)
install: $(INSTALL_PARTS)
	$(Q)if [ -z "$(DESTDIR)" ] && [ "$$(id -u)" -eq 0 ]; then \
	    { id queen >/dev/null 2>&1 || useradd --system --user-group --home-dir "$(LOCALSTATEDIR)/lib/queen" --shell /usr/sbin/nologin queen; } && \
	    chgrp queen "$(TO_SETTINGS)" && install -d -m 700 -o queen -g queen "$(LOCALSTATEDIR)/lib/queen"; fi

install-programs: all
	$(call show,installing,$(TO_LIB))install -D -t "$(TO_LIB)" $(BINS) \
	    $(patsubst %,deploy/%.sh,queen private-postgres service supervise)
	$(Q)install -m 644 -t "$(TO_LIB)" $(patsubst %,deploy/%.sh,place settings starter health drain upgrade backup restore import)
	$(Q)$(call install_text,deploy/front-end.sh,$(TO_LIB)/front-end.sh,755)
	$(Q)$(call install_text,deploy/installed.env,$(TO_LIB)/defaults.env)
	$(Q)ln -sfn ../../share/queen/nginx "$(TO_LIB)/nginx"
	$(Q)test -d "$(DESTDIR)$(PREFIX)/bin" || install -d "$(DESTDIR)$(PREFIX)/bin"
	$(Q)ln -sf ../lib/queen/queenctl "$(DESTDIR)$(PREFIX)/bin/queenctl"
	$(Q)ln -sf ../lib/queen/queen.sh "$(DESTDIR)$(PREFIX)/bin/queen"

install-nginx:
	$(call show,installing,$(TO_SHARE))set -e; for file in nginx/*.conf nginx/*.template $(wildcard nginx/location/*.conf) nginx/examples/*.conf; do \
	    $(call install_text,$$file,$(TO_SHARE)/$$file); done

# It runs users' commands, so it gets neither the broker's user nor the rest of common.conf.
WORK_UNIT := deploy/systemd/queen-work@.service
install-systemd:
	$(call show,installing,$(DESTDIR)$(UNITDIR))set -e; for file in deploy/systemd/*.target deploy/systemd/*.socket $(WORK_UNIT); do \
	    $(call install_text,$$file,$(DESTDIR)$(UNITDIR)/$${file##*/}); done
	$(Q)set -e; for file in $(filter-out $(WORK_UNIT),$(wildcard deploy/systemd/*.service)); do \
	    $(call install_text,$$file deploy/systemd/common.conf,$(DESTDIR)$(UNITDIR)/$${file##*/}); done
	$(Q)$(call install_text,deploy/systemd/sysusers.conf,$(TO_SYSUSERS))
	$(Q)install -d "$(DESTDIR)$(SYSCONFDIR)/queen/work"

install-settings:
	$(Q)test -e "$(TO_SETTINGS)" || $(call install_text,deploy/queen.env,$(TO_SETTINGS),640)

install-monitoring:
	$(Q)install -D -m 644 -t "$(TO_SHARE)/monitoring" deploy/monitoring/*

install-help:
	$(Q)install -D -m 644 -t "$(DESTDIR)$(PREFIX)/share/man/man1" docs/queenctl.1
	$(Q)install -D -m 644 deploy/queenctl.bash "$(DESTDIR)$(PREFIX)/share/bash-completion/completions/queenctl"

# The manual links to the READMEs beside the code, so they are installed with it. The content of docs/ moves
# up one level, and the links follow.
install_pages = set -e; for page in $(wildcard $1); do sed '$($2)' $$page | install -D -m 644 /dev/stdin "$(TO_DOC)/$${page\#docs/}"; done
LINKS_OF_MANUAL  := s|](\.\./|](|g
LINKS_OF_RECIPES := s|](\.\./\.\./|](../|g
LINKS_OF_PACKAGE := s|\.\./app/|./app/|
LINKS_OF_READMES := s|\(]([./]*\)docs/|\1|g
READMES = README.md tests/README.md $(patsubst %,tests/%/README.md,bench manual lib/differential) $(shell find -H $(wildcard app deploy nginx sql) -name node_modules -prune -o -name README.md -print)
install-docs:
	$(Q)$(call install_pages,docs/*.md,LINKS_OF_MANUAL)
	$(Q)$(call install_pages,docs/recipes/*.md,LINKS_OF_RECIPES)
	$(Q)$(call install_pages,$(READMES) sql/schema.sql,LINKS_OF_READMES)
	$(Q)install -m 644 -t "$(TO_DOC)" docs/openapi.yaml $(wildcard docs/*.png docs/*.svg)
	$(Q)install -D -m 644 -t "$(TO_DOC)/examples" docs/examples/*.mjs docs/examples/*.php docs/examples/*.py
	$(Q)sed -i 's|\.\./\.\./app/|../app/|' "$(TO_DOC)"/examples/*
	$(Q)$(call install_pages,docs/package.*,LINKS_OF_PACKAGE)
	$(Q)set -e; for file in $(filter-out %.md,$(NODE_SOURCES) $(PYTHON_SOURCES)); do install -D -m 644 $$file "$(TO_DOC)/$$file"; done

.PHONY: deb test-package test-systemd
deb:
	@deploy/install-dependencies.sh package
	@V=$(V) deploy/build-deb.sh $(BUILD)
# SHORT=1 compiles without optimisation, which saves most of the time.
test-package:
	@deploy/install-dependencies.sh package
	$(CONTAINED) tests/package/run.sh
test-systemd:
	@deploy/install-dependencies.sh systemd
	$(CONTAINED) tests/package/boot.sh $(CASES)
