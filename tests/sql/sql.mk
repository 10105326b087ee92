# Rewrites sql/schema.sql after a migration, and keeps its comments.
.PHONY: schema
schema: all
	node tests/sql/schema.mjs
