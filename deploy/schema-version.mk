# The number of the last migration, which /health and queenctl doctor compare the database with, and the functions' revision.
$(BUILD)/schema_version.h: sql/migrations sql/revision deploy/schema-version.mk
	@mkdir -p $(@D)
	@{ ls $< | sort -n | sed -n '$$s/^0*\([0-9]*\).*/#define QUEEN_SCHEMA_VERSION \1/p' && \
	    sed 's/^\([0-9]*\).*/#define QUEEN_SQL_REVISION "\1"/' sql/revision; } >$@.$$$$ && mv $@.$$$$ $@
$(OBJ_worker) $(OBJ_ctl) lint: | $(BUILD)/schema_version.h
