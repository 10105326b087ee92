# The dashboard in headless Chromium. QUEEN_TEST_CHROMIUM names a browser that is not on the PATH.
.PHONY: test-dashboard
test-dashboard: all test-tools
