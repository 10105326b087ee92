# The dashboard's part of make install. Its files are served as they are, without a build step.
DASHBOARD_FILES := $(filter %.html %.css %.svg %.js,$(wildcard nginx/dashboard/* nginx/dashboard/*/*))

.PHONY: install-dashboard
install: install-dashboard
install-dashboard:
	$(Q)set -e; for file in $(DASHBOARD_FILES); do install -D -m 644 $$file "$(TO_SHARE)/$$file"; done
