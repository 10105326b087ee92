# The number of the last migration, which /health and queenctl doctor compare the database with.
$(BUILD)/schema_version.h: sql/migrations
	@mkdir -p $(@D)
	@ls $< | sort -n | sed -n '$$s/^0*\([0-9]*\).*/#define QUEEN_SCHEMA_VERSION \1/p' >$@.$$$$ && mv $@.$$$$ $@
$(OBJ_worker) $(OBJ_ctl) lint: | $(BUILD)/schema_version.h
