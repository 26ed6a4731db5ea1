-- Temporary tables for the campaign page, which describes the last night of a results file.
-- resultdb/attempts.h says what a night is.

-- Shards that share a file begin one after the other, but are of one night.
CREATE TEMP TABLE night_attempt AS
SELECT rowid AS place, * FROM attempt
WHERE age < 2 AND campaign IN (SELECT campaign FROM attempt WHERE age = 0) ORDER BY rowid;
CREATE INDEX temp.night_attempt_by_test ON night_attempt (test);

-- "age" is NULL if the run belongs to no attempt, like one of `quorate run`.
CREATE TEMP TABLE named_run AS
SELECT t.*, coalesce(test, '') AS test, iif(test <> '', test || ': ', '') || t.scenario AS title,
       options, age, is_of_night, coalesce(is_rerun, 0) AS is_rerun
FROM tested_run t LEFT JOIN (
    SELECT run, test, options, min(age) AS age, sum(rerun_of <> '') > 0 AS is_rerun,
           sum(attempt IN (SELECT attempt FROM night_attempt)) > 0 AS is_of_night
    FROM attempt_run JOIN attempt USING (attempt) GROUP BY run) USING (run);
CREATE INDEX temp.named_run_by_run ON named_run (run);
CREATE INDEX temp.named_run_by_seed ON named_run (scenario, seed);

-- Nights that were written to separate files and merged differ only in their builds.
CREATE TEMP TABLE night_run (run INTEGER PRIMARY KEY);
INSERT INTO night_run
SELECT run FROM (SELECT run, until, max(until) OVER (PARTITION BY title, options) AS last
                 FROM named_run WHERE is_of_night)
WHERE until = last
UNION
SELECT run FROM named_run
WHERE age IS NULL AND run IN newest_run
  AND run > (SELECT coalesce(max(run), 0) FROM named_run WHERE NOT is_of_night);

DROP VIEW IF EXISTS temp.newest_run;
CREATE TEMP VIEW newest_run AS SELECT run FROM night_run;

-- A name is the title of a case, or that of its scenario without ".CASE".
CREATE TEMP TABLE untested_case (name TEXT);
CREATE TEMP VIEW untested_pass AS
SELECT run FROM named_run WHERE verdict = 'pass' AND (title IN untested_case OR
    iif(test <> '', test || ': ', '') || substr(scenario, 1, instr(scenario, '.') - 1) IN untested_case);

CREATE TEMP TABLE named_failure AS
SELECT f.*, events, test, title, age, is_rerun, run IN night_run AS is_tonight,
       f.fingerprint = r.fingerprint AS is_worst
FROM tested_failure f JOIN named_run r USING (run);
CREATE INDEX temp.named_failure_by_name ON named_failure (title, identifier);

CREATE TEMP TABLE kept_failure AS
SELECT *, iif(test <> '', test || ': ', '') || scenario AS title,
       status IN ('regression', 'undecided', 'open') AS is_open
FROM (SELECT id, status, scenario, identifier,
             coalesce((SELECT test FROM attempt a WHERE a.campaign = o.campaign), '') AS test
      FROM open_failure o WHERE status <> 'duplicate');

-- A failure is resolved if no shard, platform or later campaign has left it open. A campaign with
-- new options may be the corrected form of an earlier one, and then resolves its failures. One that
-- has run before is another campaign of the same night, and does not.
CREATE TEMP TABLE night_state AS
WITH reported AS (SELECT * FROM failure_state JOIN night_attempt USING (attempt))
SELECT test, scenario, identifier, state, note, min(instr('new still-open resolved', state))
FROM reported r
WHERE NOT EXISTS (SELECT 1 FROM reported later
                  WHERE later.place > r.place AND later.campaign <> r.campaign AND later.state = 'resolved'
                    AND later.options NOT IN (SELECT options FROM attempt WHERE age = 2)
                    AND (later.test, later.platform, later.scenario, later.identifier)
                        = (r.test, r.platform, r.scenario, r.identifier))
  AND NOT (state = 'resolved' AND (test, scenario, identifier) IN
           (SELECT test, scenario, identifier FROM kept_failure WHERE is_open))
GROUP BY test, scenario, identifier;

-- The runs of each failure in the night, or else in the newest build that has it. The example is the
-- shortest of those that are named after it, and a whole one if there is any.
CREATE TEMP TABLE failure_runs AS
WITH dated AS (SELECT *, iif(is_tonight, 1 << 62, until) AS recency FROM named_failure GROUP BY run, identifier),
     ranked AS (SELECT *, max(recency) OVER same AS newest,
                       row_number() OVER (same ORDER BY recency DESC, is_worst DESC,
                           EXISTS (SELECT 1 FROM event e WHERE e.run = w.run) DESC,
                           EXISTS (SELECT 1 FROM conclusion c WHERE c.run = w.run) DESC, sim_ns, events, seed) AS place,
                       row_number() OVER (same ORDER BY recency DESC, sim_ns, events, seed) AS turn
                FROM dated w WINDOW same AS (PARTITION BY test, scenario, identifier))
SELECT test, scenario, identifier, recency, is_tonight, count(*) AS runs, max(run) AS last_run,
       max(is_worst) AS is_worst,
       max(run) FILTER (WHERE place = 1) AS example,
       max(status) FILTER (WHERE place = 1) AS status, max(verdict) FILTER (WHERE place = 1) AS verdict,
       group_concat(printf('%u', seed), ', ') FILTER (WHERE turn <= 12) || iif(count(*) > 12, ', ...', '') AS seeds,
       min(status IN ('accepted', 'inherited')) AS is_tolerated,
       min(verdict IN ('undecided', 'unfinished')) AS is_undecided,
       min(age IS 2) AS is_superseded
FROM (SELECT * FROM ranked WHERE recency = newest ORDER BY turn) GROUP BY test, scenario, identifier;

-- What the page lists. If the night has not reported a failure, the table open_failure has its state.
CREATE TEMP TABLE listed_failure AS
WITH names AS (SELECT test, scenario, identifier FROM failure_runs UNION
               SELECT test, scenario, identifier FROM night_state WHERE state <> 'new'),
     kept AS (SELECT test, scenario, identifier, max(is_open) AS is_open FROM kept_failure GROUP BY 1, 2, 3),
     facts AS (SELECT *, NOT is_open AND EXISTS (
                   SELECT 1 FROM named_run failed JOIN named_run later USING (test, scenario, seed)
                   WHERE failed.run = last_run AND later.run > last_run AND later.verdict = 'pass'
                     AND later.run NOT IN (SELECT run FROM artifact WHERE name = 'missed')) AS is_closed
               FROM names LEFT JOIN failure_runs USING (test, scenario, identifier)
               LEFT JOIN night_state USING (test, scenario, identifier)
               LEFT JOIN kept USING (test, scenario, identifier))
SELECT example, runs, seeds, is_tonight, identifier, verdict, status, is_tolerated, is_worst, test, scenario, note,
       recency, last_run,
       is_undecided IS 1 AS is_undecided, iif(test <> '', test || ': ', '') || scenario AS title,
       CASE WHEN state IS NOT NULL AND (is_tonight OR state <> 'new') THEN state
            WHEN is_open AND NOT is_tonight THEN 'still-open'
            WHEN is_closed THEN 'resolved'
            ELSE '' END AS state
FROM facts
WHERE state IS NOT NULL OR is_tonight OR is_open OR NOT (is_superseded OR is_closed IS 1);
CREATE INDEX temp.listed_failure_by_test ON listed_failure (test);

-- The queries of reports/queries read these in place of tested_run and tested_failure. Reruns would
-- distort their rates.
CREATE TEMP VIEW history_run AS
SELECT run, title AS scenario, seed, verdict, fingerprint, events, sim_ns, cpu_ns, build, until
FROM named_run WHERE NOT is_rerun;

CREATE TEMP VIEW history_failure AS
SELECT run, title AS scenario, verdict, fingerprint, identifier, lacks_cause, build, until
FROM named_failure WHERE NOT is_rerun;

-- The same, with the night in place of the newest build.
CREATE TEMP VIEW night_history_run AS
SELECT run, scenario, seed, verdict, fingerprint, events, sim_ns, cpu_ns, build,
       iif(run IN night_run, (SELECT max(run) FROM run), until) AS until
FROM history_run;

CREATE TEMP VIEW night_failure AS
SELECT run, title AS scenario, seed, verdict, fingerprint, identifier, status, lacks_cause,
       iif(is_tonight, (SELECT max(run) FROM run), 0) AS until
FROM named_failure
WHERE NOT is_tonight OR status IN ('accepted', 'inherited') OR (test, scenario, identifier) NOT IN
      (SELECT test, scenario, identifier FROM listed_failure WHERE state IN ('still-open', 'resolved'));
