/* One function per HTTP command. Each prints the reason before it returns false. */
#ifndef CTL_REMOTE_COMMANDS_H
#define CTL_REMOTE_COMMANDS_H

#include "ctl/remote/client.h"

[[nodiscard]] bool command_queues(struct client *client, const struct options *options);
[[nodiscard]] bool command_lag(struct client *client, const struct options *options);
[[nodiscard]] bool command_leases(struct client *client, const struct options *options);
[[nodiscard]] bool command_workers(struct client *client, const struct options *options);
[[nodiscard]] bool command_why(struct client *client, const struct options *options);
[[nodiscard]] bool command_push(struct client *client, const struct options *options);
[[nodiscard]] bool command_tail(struct client *client, const struct options *options);
[[nodiscard]] bool command_seek(struct client *client, const struct options *options);
[[nodiscard]] bool command_unsubscribe(struct client *client, const struct options *options);
[[nodiscard]] bool command_end_lease(struct client *client, const struct options *options);
[[nodiscard]] bool command_pause(struct client *client, const struct options *options);
[[nodiscard]] bool command_resume(struct client *client, const struct options *options);
[[nodiscard]] bool command_configure(struct client *client, const struct options *options);
[[nodiscard]] bool command_export(struct client *client, const struct options *options);
[[nodiscard]] bool command_apply(struct client *client, const struct options *options);
[[nodiscard]] bool command_clear(struct client *client, const struct options *options);
[[nodiscard]] bool command_erase(struct client *client, const struct options *options);
[[nodiscard]] bool command_truncate(struct client *client, const struct options *options);
[[nodiscard]] bool command_delete(struct client *client, const struct options *options);
[[nodiscard]] bool command_timers_list(struct client *client, const struct options *options);
[[nodiscard]] bool command_timers_show(struct client *client, const struct options *options);
[[nodiscard]] bool command_timers_cancel(struct client *client, const struct options *options);
[[nodiscard]] bool command_search(struct client *client, const struct options *options);
[[nodiscard]] bool command_schedule_list(struct client *client, const struct options *options);
[[nodiscard]] bool command_schedule_show(struct client *client, const struct options *options);
[[nodiscard]] bool command_schedule_set(struct client *client, const struct options *options);
[[nodiscard]] bool command_schedule_delete(struct client *client, const struct options *options);
[[nodiscard]] bool command_schedule_pause(struct client *client, const struct options *options);
[[nodiscard]] bool command_schedule_resume(struct client *client, const struct options *options);
[[nodiscard]] bool command_schedule_run(struct client *client, const struct options *options);
[[nodiscard]] bool command_jobs_list(struct client *client, const struct options *options);
[[nodiscard]] bool command_jobs_show(struct client *client, const struct options *options);
[[nodiscard]] bool command_jobs_run(struct client *client, const struct options *options);
[[nodiscard]] bool command_jobs_move(struct client *client, const struct options *options);
[[nodiscard]] bool command_jobs_cancel(struct client *client, const struct options *options);
[[nodiscard]] bool command_jobs_progress(struct client *client, const struct options *options);
[[nodiscard]] bool command_dlq_list(struct client *client, const struct options *options);
[[nodiscard]] bool command_dlq_reasons(struct client *client, const struct options *options);
[[nodiscard]] bool command_dlq_replay(struct client *client, const struct options *options);
[[nodiscard]] bool command_dlq_purge(struct client *client, const struct options *options);
[[nodiscard]] bool command_dlq_add(struct client *client, const struct options *options);
[[nodiscard]] bool command_block(struct client *client, const struct options *options);
[[nodiscard]] bool command_blocks(struct client *client, const struct options *options);
[[nodiscard]] bool command_suspend(struct client *client, const struct options *options);

#endif
