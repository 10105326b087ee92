# The number of the last migration, which /health and queenctl doctor compare the database with,
# the functions' revision, and the oldest revision that they serve.
OLDEST_REVISION_FILE := sql/functions/status/oldest_revision_v1.sql
$(BUILD)/schema_version.h: sql/migrations sql/revision $(OLDEST_REVISION_FILE) deploy/schema-version.mk
	@mkdir -p $(@D)
	@{ ls $< | sort -n | sed -n '$$s/^0*\([0-9]*\).*/#define QUEEN_SCHEMA_VERSION \1/p' && \
	    sed 's/^\([0-9]*\).*/#define QUEEN_REVISION \1\n#define QUEEN_SQL_REVISION "\1"/' sql/revision && \
	    sed -n 's/^return \([0-9]*\);$$/#define QUEEN_OLDEST_REVISION \1/p' $(OLDEST_REVISION_FILE); } >$@.$$$$ && mv $@.$$$$ $@
$(OBJ_worker) $(OBJ_ctl) $(BUILD)/app/pg/revision.o lint: | $(BUILD)/schema_version.h
