# The pool makes this from this file alone, whatever BUILD and CFLAGS are.
build/contain: tests/pool/contain.c
	@mkdir -p $(@D)
	@$(CC) -std=c23 -D_GNU_SOURCE -O2 -o $@.$$$$ $< && mv $@.$$$$ $@
