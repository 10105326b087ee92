/* Each command names the queue that it changes, which need not be the one that was diagnosed. */
#include "ctl/remote/why_reader.h"

#include "ctl/remote/suggest.h"

#include <string.h>

/* The caller's options, for the queue that a member of the finding names. */
static struct options options_for(struct arena *arena, const struct options *options,
                                  struct json_value finding, const char *member)
{
    struct options other = *options;
    other.queue = answer_text(arena, finding, member);
    return other;
}

void why_reader_suggest(struct arena *arena, const struct options *options,
                        struct json_value finding)
{
    struct options source = options_for(arena, options, finding, "source");
    struct options reader = options_for(arena, options, finding, "reader");
    const char *group = answer_text(arena, answer_first(finding, "groups"), "");
    const char *obstacle = answer_text(arena, finding, "obstacle");
    if (answer_has(finding, "seek")) {
        const char *command =
            answer_format(arena, "seek --offset %lld", answer_int(finding, "seek.offset"));
        suggest(&source, "  To get past it:",
                (struct suggestion){.command = command,
                                    .group = group,
                                    .partition = answer_text(arena, finding, "seek.partition")});
    } else if (strcmp(obstacle, "source_paused") == 0) {
        suggest(&source, "  To continue:", (struct suggestion){.command = "resume"});
    } else if (strcmp(obstacle, "group_paused") == 0) {
        suggest(&source,
                "  To continue:", (struct suggestion){.command = "resume", .group = group});
    } else if (strcmp(obstacle, "full") == 0 && strcmp(reader.queue, options->queue) != 0) {
        suggest(&reader, "  To see the reader:", (struct suggestion){.command = "why"});
    } else if (answer_has(finding, "where")) {
        suggest(&source, "  To see the source's messages:", (struct suggestion){.command = "tail"});
    }
}
