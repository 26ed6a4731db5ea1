/* The worker processes that carry out the runs, and their jobs. */
#ifndef CAMPAIGN_WORKERS_IMPL_H
#define CAMPAIGN_WORKERS_IMPL_H

#include "impl.h"

/* forks.c */
/* Returns until when the run has the same start as a later case of its sweep that the same worker
 * can expect; -1: there is no such case. */
int64_t forks_shared_ns(const struct campaign *c, uint64_t number);
/* In a worker: forks the run from a checkpoint, and calls job_report there. Sets options->record to
 * that of the checkpoint. False: it has not been run. */
bool forks_run(struct campaign *c, const struct job *job, struct run_options *options,
               struct buf *out);
void forks_close(void *campaign);
/* True for the cases of `--each-call`. */
bool has_case_forks(const struct campaign *c);
/* The messages between a worker and a checkpoint. A fork responds with forks_report, from which
 * forks_take appends the job's answer to `out`. */
struct checkpoint;
bool forks_ask(const struct campaign *c, struct checkpoint *checkpoint, const struct job *job,
               struct buf *response);
struct job forks_requested_job(struct slice request);
void forks_report(struct run *run, struct slice request, void *data, struct buf *response);
void forks_take(struct campaign *c, struct reader *response, struct buf *out);

/* case_forks.c */
/* Like forks_run, for such a case. */
bool case_forks_run(struct campaign *c, const struct job *job, const struct run_options *options,
                    struct buf *out);
/* To be called with each run that the worker has done alone. */
void case_forks_learn(struct campaign *c, const struct job *job, const struct run *run);
void case_forks_close(struct campaign *c);

/* worker.c: the pool_work of a campaign. */
void worker_work(void *ctx, const struct pool_job *given, struct buf *out);

/* job.c */
struct pool_job job_pack(const struct campaign *c, uint64_t number, enum job_what what);
struct job job_unpack(const struct campaign *c, const struct pool_job *job);
const struct scenario *job_scenario(const struct campaign *c, size_t part, struct rerun rerun);
struct run_options job_options(const struct campaign *c, uint64_t seed);
/* True if this worker has not stored enough runs with the same failure yet. */
bool job_wants_stored(const struct campaign *c, size_t part, const struct run_summary *sum);
/* Appends the result of a finished run for job_read, and stores the run if it has to. */
void job_report(struct campaign *c, const struct job *job, struct run *run, struct buf *out);
/* Reads the result of a run from a worker's answer. Returns ERR_PROTO if the answer is invalid. */
int job_read(struct mem *mem, struct slice answer, struct run_result *out) MUST_CHECK;
/* Likewise, but if the run has crashed its process, makes a result from the exit status and from
 * what the process printed. */
void job_take(const struct campaign *c, const struct scenario *s, const struct pool_result *result,
              struct run_result *out);
void job_differs(struct mem *mem, struct run_result *out, const struct run_result *again);
void result_drop(struct mem *mem, struct run_result *o);
void failure_texts_fini(struct mem *mem, struct failure_texts *texts);
/* Appends the path of the database in which this failed run is stored with all events. */
void job_whole_path(const struct campaign *c, size_t part, uint64_t seed, struct buf *out);

#endif
