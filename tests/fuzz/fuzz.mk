# libFuzzer targets. Corpora and failing inputs stay in build-fuzz/.
FUZZ_SECONDS ?= 120
FUZZ_TARGETS ?= $(basename $(notdir $(wildcard tests/fuzz/*.c)))

.PHONY: fuzz
fuzz:
	@deploy/install-dependencies.sh fuzz
	+@$(MAKE) --no-print-directory CC=clang-22 WARN= SANITIZE=fuzzer-no-link,address,undefined BUILD=build-fuzz $(FUZZ_TARGETS:%=fuzz-%)

.PRECIOUS: $(BUILD)/fuzz/%
$(BUILD)/fuzz/%: $(BUILD)/tests/fuzz/%.o $(BUILD)/libqueen.a
	@mkdir -p $@.corpus
	$(call show,linking)$(CC) $(ALL_CFLAGS) -fsanitize=fuzzer -o $@ $(filter %.o,$^) $(filter %.a,$^) $(LDLIBS)

$(BUILD)/fuzz/sqs_form: $(BUILD)/app/worker/sqs/form.o
$(BUILD)/fuzz/sqs_handle: $(BUILD)/app/worker/sqs/handle.o

fuzz-%: $(BUILD)/fuzz/%
	@$(CONTAINED) sh -c '$< -max_total_time=$(FUZZ_SECONDS) -timeout=20 -dict=tests/fuzz/tokens.dict -artifact_prefix=$<. $<.corpus 2>$<.log || { tail -n 60 $<.log; exit 1; }'
	@echo "$*: $$(tail -n 1 $<.log)"
